apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: session-key
spec:
  scope: None
  serviceAccount: {name: locksmith}
  resources:
  - name: key
    policy:
      condition: object == null || now - timestamp(object.metadata.annotations['example.com/made-at']) > duration('720h')
    targets:
    - apiVersion: v1
      kind: Secret
      metadata:
        name: session-key
        namespace: locks
        annotations:
          example.com/made-at: "{{ now }}"
      stringData:
        key: "{{ random_string(40) }}"
