# Everything that is done to this project, by name. `make` alone says what there is.
#
#   make soak AREA=permits                          the long tests of one area; several are separated by spaces
#   make test PYTHON=python3.13 VENV=.venv-3.13     with another Python, beside the first
#   make test TESTS=tests/manager ARGS='-k events'  a part of the tests

PYTHON ?= python3
VENV ?= .venv
TESTS ?= tests
ARGS ?=
AREA ?= $$($(BIN)/python -m tests.tiers)
# Scenarios wait for servers, Leases and watches, so there are more workers than cores. `make test` waits less, and each worker
# costs it a collection of all tests.
CORES := $(shell $(PYTHON) -c 'import os; print(os.cpu_count() or 1)')
WORKERS ?= $$(($(CORES) * $(if $(filter test,$@),1,2) + 1))
UV ?= uv

# Compiled code is kept, whatever the shell says: without it each worker, and each `copyhold` that a test starts, compiles all of it anew.
unexport PYTHONDONTWRITEBYTECODE

BIN := $(VENV)/bin
READY := $(VENV)/.ready
PYTEST = $(BIN)/python -m pytest -n $(WORKERS)
# The same answer every time: sets iterate in one order, and the real server runs one test at a time (see tests/tiers.py).
REPEATABLE = PYTHONHASHSEED=0 $(PYTEST) --dist loadfile --no-loadscope-reorder --hypothesis-profile quick

.DEFAULT_GOAL := help
.PHONY: help setup check format test e2e soak bench crds chart docs site facts up lock realserver bytecode programs soak-programs clean
.DELETE_ON_ERROR:

help: ## Show this list
	@awk -F ':.*## ' '/^[a-z0-9]+:.*## / {printf "  %-12s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

setup: $(READY) ## Make the virtual environment from requirements.lock (once, until the lock changes)

# The last line makes the stamp, so a setup that was cut short is done again. Without ensurepip (Debian's bare python3) the pip of
# $(PYTHON) installs into the environment from outside. Hashes are checked for everything that is downloaded; the project itself is
# built by the hatchling of the lock, hence no isolation and no second download.
$(READY): requirements.lock pyproject.toml
	@$(PYTHON) -c 'import sys; sys.exit(sys.version_info < (3, 11))' || \
	  { echo "Python 3.11 or newer is needed: make $(MAKECMDGOALS) PYTHON=python3.13" >&2; exit 1; }
	@echo "setup: installing requirements.lock into $(VENV) with $$($(PYTHON) --version), about a minute"
	@set -e; \
	if $(PYTHON) -c 'import ensurepip' 2>/dev/null; then \
	  $(PYTHON) -m venv $(VENV); pip="$(BIN)/python -m pip"; \
	else \
	  $(PYTHON) -m venv --without-pip $(VENV); pip="$(PYTHON) -m pip --python $(BIN)/python"; \
	fi; \
	export PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_INPUT=1; \
	$$pip install --quiet --require-hashes --no-deps -r requirements.lock; \
	$$pip install --quiet --no-deps --no-build-isolation --editable .
	@touch $@

check: $(READY) ## Formatting, lint, types and layers; changes nothing
	$(BIN)/ruff format --check .
	$(BIN)/ruff check .
	$(BIN)/mypy
	$(BIN)/lint-imports

format: $(READY) ## Format the code and repair what ruff can repair
	$(BIN)/ruff format .
	$(BIN)/ruff check --fix .

test: bytecode ## The tests for every change; they need only Python
	$(REPEATABLE) --tier test $(ARGS) $(TESTS)

e2e: bytecode programs ## The tests that need the real control plane, helm or Chromium, and the slower scenarios
	$(REPEATABLE) --tier e2e $(ARGS) $(TESTS)

# A failed area does not stop the following ones.
soak: bytecode soak-programs ## All other tests, area by area; AREA=permits runs one area
	@failed=; for area in $(AREA); do \
	  printf '\n== soak: %s\n' "$$area"; \
	  $(PYTEST) --dist worksteal -o console_output_style=count --tier soak --area "$$area" $(ARGS) $(TESTS) || failed="$$failed $$area"; \
	done; \
	test -z "$$failed" || { echo "soak: failed areas:$$failed" >&2; exit 1; }

bench: $(READY) ## Measure, and print what was measured
	$(BIN)/python -m bench $(ARGS)

# `copyhold crds` writes one stream; a file per kind reads better in a diff. Written only when the whole stream is there. The native kinds
# stand in the folder itself and those of each other family in one of its own, so that `kubectl apply -f deploy/crds` takes no others.
crds: $(READY) ## Write deploy/crds from the models
	@set -e; new=$$(mktemp -d deploy/.crds-XXXXXX); trap 'rm -rf "$$new"' EXIT; \
	write() { \
	  mkdir -p "$$new/$$1"; $(BIN)/copyhold crds $$2 > "$$new/all"; \
	  awk -v dir="$$new/$$1" ' \
	    function flush() { if (name != "") { printf "%s", text > (dir "/" name ".yaml"); close(dir "/" name ".yaml") } text = name = "" } \
	    /^---/ { flush(); next } \
	    /^  name: / && name == "" { plural = $$2; sub(/\..*/, "", plural); name = substr($$2, length(plural) + 2) "_" plural } \
	    { text = text $$0 "\n" } \
	    END { flush() }' "$$new/all"; \
	  rm "$$new/all"; ls "$$new/$$1"/*.yaml >/dev/null; \
	}; \
	write . ""; \
	write stakater-v1 templates.stakater.com; \
	write stakater-legacy tenantoperator.stakater.com; \
	write stakater-v2 templates.v2.stakater.com; \
	rm -rf deploy/crds; mv "$$new" deploy/crds; chmod 755 deploy/crds; ls deploy/crds deploy/crds/*/

# A chart reads no file outside its own folder, so it has copies of what the other folders of deploy hold. The wheel does
# not contain deploy either, so the examples get a copy of the roles that they bind.
chart: ## Take deploy/crds, deploy/manager and deploy/families into the Helm chart
	rm -rf deploy/chart/files
	mkdir -p deploy/chart/files
	cp -R deploy/crds deploy/manager deploy/families deploy/chart/files/
	rm deploy/chart/files/manager/namespace.yaml
	find deploy/chart/files -name kustomization.yaml -delete
	cp deploy/manager/roles-users.yaml manager/examples/

docs: $(READY) ## Generate the reference pages in docs/reference
	$(BIN)/python -c 'from pathlib import Path; from apis.reference import pages; \
	  [Path("docs/reference/api", name).write_text(text, "utf-8") for name, text in pages().items()]'
	$(BIN)/python -c 'from pathlib import Path; from manager.cli.reference import page; Path("docs/reference/cli.md").write_text(page(), "utf-8")'

site: $(READY) ## Build the manual as a web site in the folder site; a broken link is an error
	NO_MKDOCS_2_WARNING=1 $(BIN)/mkdocs build --strict $(ARGS)

facts: $(READY) ## Take what the embedded cluster knows of built-in kinds from a real control plane, anew
	$(BIN)/python -m tests.realserver.facts
	$(BIN)/python -m tests.realserver.gotypes
	$(BIN)/python -m tests.realserver.wire

up: $(READY) ## An embedded cluster and the manager in the foreground, with an example loaded
	@$(BIN)/copyhold up --load examples/quota $(ARGS)

lock: ## Resolve the dependencies of pyproject.toml anew (needs uv)
	$(UV) pip compile -q --universal --python-version 3.11 --generate-hashes --no-annotate --no-header \
	  --extra dev pyproject.toml -o requirements.lock

realserver: $(READY) ## A real control plane in the foreground, to try things by hand
	$(BIN)/python -m tests.realserver

# The processes that render templates and pull charts write no bytecode, so each would compile its own modules again.
bytecode: $(READY)
	@$(BIN)/python -m compileall -q -j0 apis policy manager copyhold

# Built before pytest starts, so that the progress is seen and no test waits for a build. Where they cannot be had, the
# tests that need them are skipped; with CI set that is a failure.
programs: $(READY)
	@$(BIN)/python -m tests.realserver.assets >/dev/null || test -z "$$CI"
	@$(BIN)/python -m tests.helm.assets >/dev/null || test -z "$$CI"

soak-programs: programs
	@$(BIN)/python -m tests.helm4.assets >/dev/null || test -z "$$CI"
	@$(BIN)/python -m tests.gotemplate.assets >/dev/null || test -z "$$CI"
	@$(BIN)/python -m tests.oidcprovider.assets >/dev/null || test -z "$$CI"

clean: ## Remove the virtual environments, caches and build output
	rm -rf .venv .venv-* $(VENV) .mypy_cache .ruff_cache .pytest_cache .hypothesis .import_linter_cache build dist site
	find . -name __pycache__ -type d -prune -exec rm -rf {} +
