title: Restart each Deployment that uses a copied ConfigMap
steps:
- title: the Pod template has a digest
  expect:
    ready: {kind: GlobalTenantResource, name: restarts}
    objects:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web, namespace: lyra-dev}
      spec:
        template:
          metadata:
            annotations: {example.org/settings: sha256-1818b6d5}
          spec:
            containers: [{name: web, image: "registry.example/web:2"}]

- title: the source changes
  edit:
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: settings, namespace: lyra-platform}
    data: {level: debug}
- title: the digest changes
  expect:
    ready: {kind: GlobalTenantResource, name: restarts}
    objects:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web, namespace: lyra-dev}
      spec:
        template:
          metadata:
            annotations: {example.org/settings: sha256-4367e589}
          spec:
            containers: [{name: web, image: "registry.example/web:2"}]

- title: the team restores an old Pod template, as kubectl rollout undo does
  edit:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, namespace: lyra-dev}
    spec:
      template:
        metadata:
          annotations: {example.org/settings: sha256-1818b6d5}
        spec:
          containers: [{name: web, image: "registry.example/web:1"}]
- title: the old image stays, with the current digest
  expect:
    ready: {kind: GlobalTenantResource, name: restarts}
    objects:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web, namespace: lyra-dev}
      spec:
        template:
          metadata:
            annotations: {example.org/settings: sha256-4367e589}
          spec:
            containers: [{name: web, image: "registry.example/web:1"}]

- title: only binaryData changes
  edit:
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: settings, namespace: lyra-platform}
    binaryData: {logo: /w==}
- title: the digest changes again
  expect:
    ready: {kind: GlobalTenantResource, name: restarts}
    objects:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web, namespace: lyra-dev}
      spec:
        template:
          metadata:
            annotations: {example.org/settings: sha256-be5f2ddc}
          spec:
            containers: [{name: web, image: "registry.example/web:1"}]

- title: the team deletes the Deployment
  delete:
    apiVersion: apps/v1
    kind: Deployment
    namespace: lyra-dev
    name: web
- title: Copyhold does not create it again
  expect:
    ready: {kind: GlobalTenantResource, name: restarts}
    absent:
      apiVersion: apps/v1
      kind: Deployment
      namespace: lyra-dev
      name: web
