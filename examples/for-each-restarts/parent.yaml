apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: restarts
spec:
  tenantSelector:
    matchLabels: {restarts: platform}
  serviceAccount: {name: restarts}
  resources:
  - namespacedItems:
    - apiVersion: v1
      kind: ConfigMap
      namespace: lyra-platform
      name: settings
      optional: false
  - forEach:
      apiVersion: apps/v1
      kind: Deployment
      selector: {matchLabels: {example.org/uses: settings}}
      where: size(context.settings) > 0
    context:
      resources:
      - {index: settings, apiVersion: v1, kind: ConfigMap, name: settings}
    policy:
      creation: Merge
      condition: object != null
      force: true
      protect: false
      deletion: Orphan
    targets:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: "{{ item.metadata.name }}"}
      spec:
        template:
          metadata:
            annotations:
              example.org/settings: >-
                sha256-{{ ([context.settings[0].data | default({}),
                context.settings[0].binaryData | default({})]
                | tojson | sha256sum)[:8] }}
