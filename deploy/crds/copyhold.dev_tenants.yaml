apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: tenants.copyhold.dev
spec:
  group: copyhold.dev
  names:
    kind: Tenant
    listKind: TenantList
    plural: tenants
    singular: tenant
    shortNames:
    - ten
    categories:
    - copyhold
  scope: Cluster
  versions:
  - name: v1alpha1
    served: true
    storage: true
    additionalPrinterColumns:
    - name: Namespaces
      type: integer
      jsonPath: .status.size
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].status
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        description: Groups the namespaces of one team or customer. GlobalTenantResources and TenantResources distribute objects
          to them.
        type: object
        properties:
          apiVersion:
            description: The group and version of this representation of the object.
            type: string
          kind:
            description: The kind of the object.
            type: string
          metadata:
            type: object
          spec:
            description: The owners and the namespaces of the tenant.
            type: object
            default: {}
            properties:
              owners:
                description: 'The users, groups and ServiceAccounts that own the tenant. Copyhold grants them no permissions.
                  Templates can read the list as `tenant.spec.owners`, so a GlobalTenantResource can bind a role to them:
                  see the example `tenant-owners`.'
                type: array
                items:
                  description: A subject that owns the tenant.
                  type: object
                  required:
                  - kind
                  - name
                  properties:
                    kind:
                      description: The kind of the owner.
                      type: string
                      enum:
                      - User
                      - Group
                      - ServiceAccount
                    name:
                      description: The name as used in RBAC. For a ServiceAccount, use `system:serviceaccount:<namespace>:<name>`.
                      type: string
                      maxLength: 512
                      minLength: 1
                maxItems: 256
                x-kubernetes-list-map-keys:
                - kind
                - name
                x-kubernetes-list-type: map
              namespaceSelector:
                description: 'Selects the tenant''s namespaces. Defaults to those with the label `copyhold.dev/tenant: <name
                  of the tenant>`. A namespace that matches two tenants belongs to the older one. To add or remove a namespace
                  by changing its labels, you need the verb `assign` on the Tenant.'
                type: object
                properties:
                  matchLabels:
                    description: Labels that the object must have, with these values.
                    type: object
                    additionalProperties:
                      type: string
                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                      maxLength: 63
                    maxProperties: 64
                  matchExpressions:
                    description: Label selector requirements. All of them must be met.
                    type: array
                    items:
                      description: A label selector requirement.
                      type: object
                      required:
                      - key
                      - operator
                      properties:
                        key:
                          description: The label key that the requirement applies to.
                          type: string
                          maxLength: 317
                          minLength: 1
                        operator:
                          description: How the value of the key relates to `values`. `NotIn` and `DoesNotExist` also match
                            objects without the key.
                          type: string
                          enum:
                          - In
                          - NotIn
                          - Exists
                          - DoesNotExist
                        values:
                          description: Required for `In` and `NotIn`, and must be empty for `Exists` and `DoesNotExist`.
                          type: array
                          items:
                            type: string
                            pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                            maxLength: 63
                          maxItems: 64
                      x-kubernetes-validations:
                      - fieldPath: .values
                        message: 'operators In and NotIn need at least one value, Exists and DoesNotExist allow none: add
                          or remove `values`'
                        reason: FieldValueInvalid
                        rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                    maxItems: 32
            x-kubernetes-validations:
            - fieldPath: .namespaceSelector
              message: 'an empty selector would select every namespace: add a label, or omit the field to select by copyhold.dev/tenant'
              reason: FieldValueInvalid
              rule: '!has(self.namespaceSelector) || (has(self.namespaceSelector.matchLabels) && size(self.namespaceSelector.matchLabels)
                > 0) || (has(self.namespaceSelector.matchExpressions) && size(self.namespaceSelector.matchExpressions) > 0)'
          status:
            description: The namespaces that belong to the tenant.
            type: object
            properties:
              observedGeneration:
                description: The `metadata.generation` that this status is based on.
                type: integer
                format: int64
              conditions:
                description: The conditions of the object. `Ready` reports whether it works, and its message explains a failure.
                type: array
                items:
                  description: One aspect of the state of the object.
                  type: object
                  required:
                  - type
                  - status
                  - reason
                  - message
                  - observedGeneration
                  - lastTransitionTime
                  properties:
                    type:
                      description: The condition type, such as Ready, Reconciling or Stalled.
                      type: string
                      maxLength: 316
                    status:
                      description: '`True`, `False` or `Unknown`.'
                      type: string
                      enum:
                      - 'True'
                      - 'False'
                      - Unknown
                    reason:
                      description: A machine-readable reason for the condition.
                      type: string
                      maxLength: 1024
                    message:
                      description: A human-readable description of the condition.
                      type: string
                      maxLength: 32768
                    observedGeneration:
                      description: The `metadata.generation` that the condition is based on.
                      type: integer
                      format: int64
                    lastTransitionTime:
                      description: When `status` last changed.
                      type: string
                      format: date-time
                  x-kubernetes-map-type: atomic
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              size:
                description: The number of namespaces that belong to the tenant.
                type: integer
                format: int64
              namespaces:
                description: The sorted names of the namespaces that belong to the tenant.
                type: array
                items:
                  type: string
                x-kubernetes-list-type: set
            default:
              observedGeneration: -1
        x-kubernetes-validations:
        - message: 'metadata.name: must have at most 63 characters, because it is used as a label value'
          reason: FieldValueInvalid
          rule: self.metadata.name.size() <= 63
    subresources:
      status: {}
