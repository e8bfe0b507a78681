# Run `make` without arguments to list the targets.
#
#   make soak AREA=permits                          the long tests of one area; several are separated by spaces
#   make soak COPYHOLD_SEED=2                       another part of the sweeps; COPYHOLD_FULL=1 runs all parts
#   make test PYTHON=python3.15 VENV=.venv-3.15     with another Python, in its own virtual environment
#   make test TESTS=tests/manager ARGS='-k events'  a part of the tests
#   make dist image IMAGE=REGISTRY/copyhold         the release files and the image, for your registry

PYTHON ?= python3
VENV ?= .venv
TESTS ?= tests
ARGS ?=
AREA ?=
# Scenarios wait for servers, Leases and watches, so there are more workers than cores. `make test` gets fewer, because its
# tests wait less and each worker has to collect all tests. So does the soak of several areas, which runs two at a time,
# and the area `node`, in which each worker runs a whole cluster.
CORES := $(shell $(PYTHON) -c 'import os; print(os.cpu_count() or 1)')
FEWER = test $(if $(filter 1,$(words $(AREA))),,soak) $(if $(filter node,$(AREA)),soak)
WORKERS ?= $$(($(CORES) * $(if $(filter $(FEWER),$@),1,2) + 1))
UV ?= uv

VERSION := $(shell sed -n 's/^version = "\(.*\)"$$/\1/p' pyproject.toml)
IMAGE ?= copyhold
DIST ?= dist
PLATFORMS ?= linux/amd64,linux/arm64
# A program that is not on PATH is built, as for the tests.
HELM ?= $$(command -v helm || $(BIN)/python -m tests.helm.assets)
KUBECTL ?= $$(command -v kubectl || echo "$$($(BIN)/python -m tests.realserver.assets)/kubectl")
# The first builder that works. A docker client without a daemon is skipped.
ENGINE ?= $$(for each in docker podman buildah; do $$each info >/dev/null 2>&1 && { echo $$each; break; }; done)

# Always write bytecode. Otherwise each worker, and each `copyhold` that a test starts, compiles all modules again.
unexport PYTHONDONTWRITEBYTECODE

BIN := $(VENV)/bin
PRODUCT := $(VENV)/.product
READY := $(VENV)/.ready
# Debian's python3 has no ensurepip. The pip of $(PYTHON) then installs into the environment.
PIP = $$(test -x $(BIN)/pip && echo $(BIN)/python -m pip || echo $(PYTHON) -m pip --python $(BIN)/python)
INSTALL = $(PIP) install --quiet --no-input --disable-pip-version-check --no-deps
PYTEST = $(BIN)/python -m pytest -n $(WORKERS)
# For repeatable results, sets iterate in a fixed order, and each real server runs one test at a time (see tests/tiers.py).
REPEATABLE = PYTHONHASHSEED=0 $(PYTEST) --dist loadfile --no-loadscope-reorder --hypothesis-profile quick
# Only the report of a failed run stays.
REPORT := build/failed/$(shell date +%Y%m%d-%H%M%S).xml

.DEFAULT_GOAL := help
.PHONY: help setup check format test e2e soak bench crds chart docs site dist image publish facts up lock realserver clean
.PHONY: bytecode programs soak-programs
.DELETE_ON_ERROR:

help: ## Show this list
	@awk -F ':.*## ' '/^[a-z0-9]+:.*## / {printf "  %-12s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

setup: $(READY) ## Create the virtual environment, with the tools for development

# Each stamp is written last, so that an interrupted setup runs again. All downloads are checked against their hashes. The project
# is built without isolation, so that it uses the locked hatchling and downloads nothing.
$(PRODUCT): deploy/image/requirements.lock pyproject.toml
	@$(PYTHON) -c 'import sys; sys.exit(sys.version_info < (3, 14))' || \
	  { echo "Python 3.14 or newer is needed: make $(MAKECMDGOALS) PYTHON=python3.14" >&2; exit 1; }
	@echo "setup: installing Copyhold into $(VENV) with $$($(PYTHON) --version)"
	@$(PYTHON) -m venv $$($(PYTHON) -c 'import ensurepip' 2>/dev/null || echo --without-pip) $(VENV)
	@$(INSTALL) --require-hashes -r deploy/image/requirements.lock
	@$(INSTALL) --no-build-isolation --editable .
	@touch $@

$(READY): $(PRODUCT) requirements.lock tests/oracles.lock
	@echo "setup: installing the tools for development, in about a minute"
	@$(INSTALL) --require-hashes -r requirements.lock
	@$(INSTALL) --require-hashes --only-binary :all: -r tests/oracles.lock || \
	  { echo "setup: tests/oracles.lock cannot be installed for this Python, so its tests are skipped" >&2; test -z "$$CI"; }
	@touch $@

check: $(READY) ## Check formatting, lint, types and import layers
	$(BIN)/ruff format --check .
	$(BIN)/ruff check .
	$(BIN)/mypy
	$(BIN)/lint-imports

format: $(READY) ## Format the code and apply ruff's fixes
	$(BIN)/ruff format .
	$(BIN)/ruff check --fix .

test: bytecode ## Run the quick tests, which need only Python
	$(REPEATABLE) --junitxml=$(REPORT) --tier test $(ARGS) $(TESTS)
	@rm -f $(REPORT)

e2e: bytecode programs ## Run the tests that need the real control plane, helm or Chromium, and the slower scenarios
	$(REPEATABLE) --junitxml=$(REPORT) --tier e2e $(ARGS) $(TESTS)
	@rm -f $(REPORT)

soak: bytecode $(if $(filter-out node,$(or $(AREA),all)),soak-programs,programs) ## Run the long tests of all areas, or of one with AREA=permits
	@$(BIN)/python -m tests.soak "$(AREA)" -n $(WORKERS) $(ARGS) $(TESTS)

bench: $(READY) ## Run the benchmarks
	$(BIN)/python -m bench $(ARGS)

# Splits the output of `copyhold crds` into one file per kind, and replaces the folder only if that succeeds. Template Operator's
# API groups get subfolders, so that `kubectl apply -f deploy/crds` installs only Copyhold's own kinds.
crds: $(READY) ## Generate deploy/crds from the models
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

# A chart cannot read files outside its folder, so it has copies of the manifests. The wheel does not contain deploy either, so
# the examples get a copy of the roles that they bind.
chart: ## Copy the manifests in deploy into the Helm chart
	rm -rf deploy/chart/files
	mkdir -p deploy/chart/files
	cp -R deploy/accounts-namespace.yaml deploy/crds deploy/manager deploy/families deploy/chart/files/
	rm deploy/chart/files/manager/namespace.yaml
	find deploy/chart/files -name kustomization.yaml -delete
	cp deploy/manager/roles-users.yaml deploy/manager/restarter.yaml manager/client/examples/

docs: $(READY) ## Generate the reference pages in docs/reference
	$(BIN)/python -c 'from pathlib import Path; from copyhold.apis.reference import pages; \
	  [Path("docs/reference/api", name).write_text(text, "utf-8") for name, text in pages().items()]'
	$(BIN)/python -c 'from pathlib import Path; from copyhold.manager.cli.reference import page; \
	  Path("docs/reference/cli.md").write_text(page(), "utf-8")'

site: $(READY) ## Build the manual as a web site in the folder site; a broken link is an error
	NO_MKDOCS_2_WARNING=1 $(BIN)/mkdocs build --strict $(ARGS)

# The chart and install.yaml refer to the image $(IMAGE):$(VERSION).
dist: $(READY) ## Build the wheel, the sdist, the chart, the manifests, the JSON schemas and their checksums in dist
	@set -e; work=$$(mktemp -d); trap 'rm -rf "$$work"' EXIT; out="$$work/out"; \
	$(BIN)/python -m hatchling build --directory "$$out"; \
	cp -R deploy/chart deploy/manager "$$work"; cp LICENSE "$$work/chart"; \
	sed 's|^  repository: copyhold$$|  repository: $(IMAGE)|' deploy/chart/values.yaml > "$$work/chart/values.yaml"; \
	"$(HELM)" package "$$work/chart" --version $(VERSION) --app-version $(VERSION) --destination "$$out" >/dev/null; \
	sed 's|^  newTag: .*|  newName: $(IMAGE)\n  newTag: $(VERSION)|' deploy/manager/kustomization.yaml > "$$work/manager/kustomization.yaml"; \
	for crd in deploy/crds/*.yaml; do cat "$$crd"; echo ---; done > "$$out/install.yaml"; \
	"$(KUBECTL)" kustomize "$$work/manager" >> "$$out/install.yaml"; \
	cp deploy/accounts-namespace.yaml "$$out"; \
	$(BIN)/python -m copyhold schemas "$$work/schemas" >/dev/null; \
	tar -czf "$$out/copyhold-schemas-$(VERSION).tar.gz" -C "$$work" schemas; \
	(cd "$$out"; shasum -a 256 * > ../SHA256SUMS); \
	mkdir -p "$(DIST)"; rm -f "$(DIST)"/copyhold-* "$(DIST)"/SHA256SUMS*; mv "$$out"/* "$$work/SHA256SUMS" "$(DIST)"; ls "$(DIST)"

image: ## Build the container image with docker, podman or buildah
	@engine="$(ENGINE)"; test -n "$$engine" || { echo "no working docker, podman or buildah: install one, or set ENGINE" >&2; exit 1; }; \
	set -x; $$engine build --tag $(IMAGE):$(VERSION) $(ARGS) .

# For .github/workflows/release.yaml. It needs docker buildx, cosign and gh, a login to the registry, and an OIDC identity for cosign.
publish: IMAGE = $(REGISTRY)/copyhold
publish: dist ## Push and sign the image and the chart of the tag TAG to REGISTRY, and create the GitHub release
	@test -n "$(REGISTRY)" || { echo "set REGISTRY to HOST/OWNER" >&2; exit 1; }
	@test "$(TAG)" = "v$(VERSION)" || { echo "TAG is '$(TAG)', but pyproject.toml has the version $(VERSION): tag v$(VERSION)" >&2; exit 1; }
	mkdir -p build
	docker buildx build --platform $(PLATFORMS) --sbom=true --provenance=true --metadata-file build/image.json --push --tag $(IMAGE):$(VERSION) .
	cosign sign --yes "$(IMAGE)@$$(jq -er '."containerimage.digest"' build/image.json)"
	"$(HELM)" push "$(DIST)/copyhold-$(VERSION).tgz" oci://$(REGISTRY)/charts > build/chart.log 2>&1 || { cat build/chart.log; exit 1; }
	cosign sign --yes "$(REGISTRY)/charts/copyhold@$$(sed -n 's/^Digest: //p' build/chart.log)"
	cosign sign-blob --yes --bundle "$(DIST)/SHA256SUMS.sigstore.json" "$(DIST)/SHA256SUMS"
	gh release create $(TAG) --verify-tag --title $(VERSION) --notes "See CHANGELOG.md." "$(DIST)"/*

facts: $(READY) ## Record the schemas of the built-in kinds from a real control plane
	$(BIN)/python -m tests.realserver.facts
	$(BIN)/python -m tests.realserver.gotypes
	$(BIN)/python -m tests.realserver.wire

up: $(PRODUCT) ## Run an embedded cluster and the controller, with an example loaded
	@$(BIN)/copyhold up --load examples/quota $(ARGS)

# The image and `make up` get their own lock, with the same versions but without the tools for development.
lock: ## Update the lock files from pyproject.toml (needs uv)
	$(UV) pip compile -q --universal --python-version 3.14 --generate-hashes --no-annotate --no-header \
	  --extra dev pyproject.toml -o requirements.lock
	echo hatchling | $(UV) pip compile -q --universal --python-version 3.14 --generate-hashes --no-annotate --no-header \
	  --constraint requirements.lock pyproject.toml - -o deploy/image/requirements.lock
	$(UV) pip compile -q --universal --python-version 3.14 --generate-hashes --no-annotate --no-header \
	  --group oracles -o tests/oracles.lock

realserver: $(READY) ## Run a real control plane for manual tests
	$(BIN)/python -m tests.realserver

# The processes that render templates and pull charts write no bytecode, so each would compile its own modules again.
bytecode: $(READY)
	@$(BIN)/python -m compileall -q -j0 apis policy manager copyhold

# The programs are built before pytest starts, so that the progress is visible and no test waits for a build. If a build fails,
# the tests that need the program are skipped. With CI set, it is an error.
programs: $(READY)
	@$(BIN)/python -m tests.realserver.assets >/dev/null || test -z "$$CI"
	@$(BIN)/python -m tests.helm.assets >/dev/null || test -z "$$CI"

soak-programs: programs
	@$(BIN)/python -m tests.helm4.assets >/dev/null || test -z "$$CI"
	@$(BIN)/python -m tests.gotemplate.assets >/dev/null || test -z "$$CI"
	@$(BIN)/python -m tests.oidcprovider.assets >/dev/null || test -z "$$CI"
	@$(BIN)/python -m tests.deploy.downloads >/dev/null || test -z "$$CI"

clean: ## Remove the virtual environments, caches and build output
	rm -rf .venv .venv-* $(VENV) .mypy_cache .ruff_cache .pytest_cache .hypothesis .import_linter_cache build dist site
	find . -name __pycache__ -type d -prune -exec rm -rf {} +
