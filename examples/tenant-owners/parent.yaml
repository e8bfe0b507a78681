apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: tenant-owners
spec:
  serviceAccount: {name: owner-binder}
  tenantSelector:
    matchLabels:
      bind-owners: "true"
  resources:
  - template: |
      {% if tenant.spec.owners | default([]) %}
      apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: tenant-owners
      roleRef:
        apiGroup: rbac.authorization.k8s.io
        kind: ClusterRole
        name: admin
      subjects:
      {% for owner in tenant.spec.owners %}
      {% if owner.kind == "ServiceAccount" %}
      - kind: ServiceAccount
        namespace: {{ owner.name.split(":")[2] | tojson }}
        name: {{ owner.name.split(":")[3] | tojson }}
      {% else %}
      - apiGroup: rbac.authorization.k8s.io
        kind: {{ owner.kind }}
        name: {{ owner.name | tojson }}
      {% endif %}
      {% endfor %}
      {% endif %}
