apiVersion: copyhold.dev/v1alpha1
kind: GlobalResourcePermitTemplate
metadata:
  name: rotate
spec:
  description: Generate a new key. The key stays when the permit ends.
  impersonation: {name: permit-key-rotation}
  namespaceSelectors:
  - matchLabels:
      kubernetes.io/metadata.name: mint
  defaultDuration: 1h
  maxDuration: 60d
  keepFor: 365d
  approvals:
    deadline: 24h
  resources:
  - name: key
    # The key stays when the permit ends, and a key that is younger than 30 days is not replaced.
    policy:
      creation: Merge
      protect: false
      force: true
      deletion: Orphan
      condition: now - timestamp(object.metadata.annotations['example.com/made-at']) > duration('720h')
    targets:
    - apiVersion: v1
      kind: Secret
      metadata:
        name: signing-key
        annotations:
          example.com/made-at: "{{ now }}"
      stringData:
        key: "{{ random_string(40) }}"
