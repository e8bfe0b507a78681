# The Copyhold controller in a container. `make image` builds it as copyhold:0.8.0.
# It contains the examples and the embedded cluster, because `copyhold init` and `copyhold test` work in the released images.

# helm renders the charts of Templates. go.mod pins its version, and go.sum the checksums of its sources.
FROM --platform=$BUILDPLATFORM golang:1.27 AS helm
ARG TARGETARCH
WORKDIR /source
COPY deploy/image/helm ./
RUN helm=helm.sh/helm/v3 \
 && version=$(go list -m -f '{{.Version}}' $helm) \
 && minor=$(go list -m -f '{{.Version}}' k8s.io/client-go | cut -d. -f2) \
 && CGO_ENABLED=0 GOARCH=$TARGETARCH go build -trimpath -o /helm -ldflags "-s -w -X $helm/internal/version.version=$version \
    -X $helm/pkg/chartutil.k8sVersionMajor=1 -X $helm/pkg/chartutil.k8sVersionMinor=$minor" $helm/cmd/helm

FROM python:3.14-slim AS build
WORKDIR /source
# The lock has the runtime dependencies and the build backend. Only this step downloads packages, and it checks their hashes.
COPY deploy/image/requirements.lock ./
RUN pip wheel --no-cache-dir --require-hashes --no-deps --wheel-dir /wheels --requirement requirements.lock
COPY pyproject.toml README.md LICENSE ./
COPY apis ./apis
COPY policy ./policy
COPY manager ./manager
COPY copyhold ./copyhold
COPY examples ./examples
RUN python -m venv --without-pip /opt/copyhold \
 && pip --python /opt/copyhold/bin/python install --no-cache-dir --no-index --find-links /wheels .

FROM python:3.14-slim
COPY --from=build /opt/copyhold /opt/copyhold
COPY --from=helm /helm /usr/local/bin/helm
# The controller writes only to /tmp, so the root file system can be read-only. pip has compiled the bytecode.
ENV PATH=/opt/copyhold/bin:$PATH \
    HOME=/tmp \
    PYTHONDONTWRITEBYTECODE=1 \
    PYTHONUNBUFFERED=1
USER 65532:65532
WORKDIR /tmp
EXPOSE 8080 9443
ENTRYPOINT ["copyhold"]
CMD ["run"]
