apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: templateinstances.templates.v2.stakater.com
spec:
  group: templates.v2.stakater.com
  names:
    kind: TemplateInstance
    listKind: TemplateInstanceList
    plural: templateinstances
    singular: templateinstance
    categories:
    - copyhold
  scope: Namespaced
  versions:
  - name: v2alpha1
    served: true
    storage: true
    additionalPrinterColumns:
    - name: Phase
      type: string
      jsonPath: .status.phase
    schema:
      openAPIV3Schema:
        description: Renders a Template that allows the instance's namespace, and manages the resulting objects.
        type: object
        required:
        - spec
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
            description: The Template to render and its parameter values.
            type: object
            required:
            - templateRef
            properties:
              templateRef:
                description: The Template to render.
                type: object
                required:
                - name
                properties:
                  name:
                    description: The name of the Template.
                    type: string
                    minLength: 1
                  namespace:
                    description: The namespace of the Template. Defaults to the namespace of the instance.
                    type: string
              serviceAccountRef:
                description: The ServiceAccount that reads every `valueFrom`. Naming it needs the permission to impersonate
                  it. If omitted, the shared ServiceAccount reads them. The objects are always applied as the shared ServiceAccount.
                type: object
                required:
                - name
                properties:
                  name:
                    description: The name of the ServiceAccount.
                    type: string
                    maxLength: 253
                    minLength: 1
              parameters:
                description: Values for the Template's parameters.
                type: array
                items:
                  description: A value for one parameter of the Template, either literal or read from an object.
                  type: object
                  required:
                  - name
                  not:
                    required:
                    - value
                    - defaultValue
                  oneOf:
                  - required:
                    - value
                  - required:
                    - valueFrom
                  properties:
                    name:
                      description: The name of the parameter, as the Template declares it.
                      type: string
                      minLength: 1
                    value:
                      description: 'A literal value: a string, a number or a boolean. Write a list or a map as a JSON string.'
                      maxItems: 0
                      maxProperties: 0
                      minItems: 1
                      minProperties: 1
                      x-kubernetes-preserve-unknown-fields: true
                    valueFrom:
                      description: The source to read the value from. Copyhold watches the source for changes.
                      type: object
                      maxProperties: 1
                      minProperties: 1
                      properties:
                        secretKeyRef:
                          description: A key of a Secret.
                          type: object
                          required:
                          - name
                          - key
                          properties:
                            name:
                              description: The name of the object.
                              type: string
                              minLength: 1
                            key:
                              description: The key in the object's data.
                              type: string
                              minLength: 1
                            namespace:
                              description: The namespace of the object. Defaults to the namespace of the instance.
                              type: string
                        configMapKeyRef:
                          description: A key of a ConfigMap.
                          type: object
                          required:
                          - name
                          - key
                          properties:
                            name:
                              description: The name of the object.
                              type: string
                              minLength: 1
                            key:
                              description: The key in the object's data.
                              type: string
                              minLength: 1
                            namespace:
                              description: The namespace of the object. Defaults to the namespace of the instance.
                              type: string
                        objectFieldRef:
                          description: A field of any object.
                          type: object
                          required:
                          - apiVersion
                          - kind
                          - jsonPath
                          properties:
                            apiVersion:
                              description: The group and version of the object.
                              type: string
                              minLength: 1
                            kind:
                              description: The kind of the object.
                              type: string
                              minLength: 1
                            name:
                              description: The name of the object. If omitted, all objects of the kind are listed, and the
                                value is always a list.
                              type: string
                            namespace:
                              description: The namespace of the object. If omitted for a list, all namespaces are read.
                              type: string
                            namespaceSelector:
                              description: Lists the objects in every namespace that matches and is not terminating. It needs
                                a namespaced kind, and cannot be used with `name` or `namespace`.
                              type: object
                              properties:
                                matchLabels:
                                  description: Labels that the namespace must have, with these values.
                                  type: object
                                  additionalProperties:
                                    type: string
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
                                      operator:
                                        description: 'How the value of the key relates to `values`: In, NotIn, Exists or DoesNotExist.'
                                        type: string
                                      values:
                                        description: Required for `In` and `NotIn`, and must be empty for `Exists` and `DoesNotExist`.
                                        type: array
                                        items:
                                          type: string
                            jsonPath:
                              description: 'The field to read, as a JSONPath with a leading dot and no braces: `.spec.clusterIP`,
                                `.items[*].metadata.name`. `.items` gives the listed objects, or an empty list. A path that
                                matches nothing is an error.'
                              type: string
                              minLength: 1
                    defaultValue:
                      description: The value to use if the source cannot be read. Allowed only with `valueFrom`. An empty
                        string is not used.
                      maxItems: 0
                      maxProperties: 0
                      minItems: 1
                      minProperties: 1
                      x-kubernetes-preserve-unknown-fields: true
          status:
            description: The observed state of the instance.
            type: object
            x-kubernetes-preserve-unknown-fields: true
            properties:
              format:
                description: The version of the format of this status.
                type: integer
                format: int64
              waitsForEdit:
                description: The behaviours that the object has kept since an upgrade. Each one ends with the next edit of
                  `spec`, or earlier.
                type: array
                items:
                  description: A behaviour that the object has kept since an upgrade.
                  type: object
                  required:
                  - behaviour
                  - generation
                  properties:
                    behaviour:
                      description: The name of the behaviour, which the upgrade guide explains.
                      type: string
                    generation:
                      description: The behaviour ends when `metadata.generation` differs from this.
                      type: integer
                      format: int64
                    templateGeneration:
                      description: The behaviour also ends when the generation of the instance's Template differs from this.
                      type: integer
                      format: int64
              observedGeneration:
                description: The `metadata.generation` that was last reconciled.
                type: integer
                format: int64
              renderingStored:
                description: Whether Copyhold has stored a rendering of this instance, to keep its generated values.
                type: boolean
              heirs:
                description: The UIDs of the other resources that are expected to take over objects of this instance.
                type: array
                items:
                  type: string
              phase:
                description: '`Ready` or `Failed`.'
                type: string
              resolvedParameters:
                description: The source of each parameter's value.
                type: array
                items:
                  description: The source of a parameter's value.
                  type: object
                  required:
                  - name
                  properties:
                    name:
                      description: The name of the parameter.
                      type: string
                    value:
                      description: The value, if the Template sets `exposeInStatus` for the parameter.
                      type: string
                    valueFrom:
                      description: The source that the value was read from. Absent for a literal value.
                      type: object
                      maxProperties: 1
                      minProperties: 1
                      properties:
                        secretKeyRef:
                          description: A key of a Secret.
                          type: object
                          required:
                          - name
                          - key
                          properties:
                            name:
                              description: The name of the object.
                              type: string
                              minLength: 1
                            key:
                              description: The key in the object's data.
                              type: string
                              minLength: 1
                            namespace:
                              description: The namespace of the object. Defaults to the namespace of the instance.
                              type: string
                        configMapKeyRef:
                          description: A key of a ConfigMap.
                          type: object
                          required:
                          - name
                          - key
                          properties:
                            name:
                              description: The name of the object.
                              type: string
                              minLength: 1
                            key:
                              description: The key in the object's data.
                              type: string
                              minLength: 1
                            namespace:
                              description: The namespace of the object. Defaults to the namespace of the instance.
                              type: string
                        objectFieldRef:
                          description: A field of any object.
                          type: object
                          required:
                          - apiVersion
                          - kind
                          - jsonPath
                          properties:
                            apiVersion:
                              description: The group and version of the object.
                              type: string
                              minLength: 1
                            kind:
                              description: The kind of the object.
                              type: string
                              minLength: 1
                            name:
                              description: The name of the object. If omitted, all objects of the kind are listed, and the
                                value is always a list.
                              type: string
                            namespace:
                              description: The namespace of the object. If omitted for a list, all namespaces are read.
                              type: string
                            namespaceSelector:
                              description: Lists the objects in every namespace that matches and is not terminating. It needs
                                a namespaced kind, and cannot be used with `name` or `namespace`.
                              type: object
                              properties:
                                matchLabels:
                                  description: Labels that the namespace must have, with these values.
                                  type: object
                                  additionalProperties:
                                    type: string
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
                                      operator:
                                        description: 'How the value of the key relates to `values`: In, NotIn, Exists or DoesNotExist.'
                                        type: string
                                      values:
                                        description: Required for `In` and `NotIn`, and must be empty for `Exists` and `DoesNotExist`.
                                        type: array
                                        items:
                                          type: string
                            jsonPath:
                              description: 'The field to read, as a JSONPath with a leading dot and no braces: `.spec.clusterIP`,
                                `.items[*].metadata.name`. `.items` gives the listed objects, or an empty list. A path that
                                matches nothing is an error.'
                              type: string
                              minLength: 1
                    usedDefault:
                      description: True if the source could not be read, and the parameter has its `defaultValue`.
                      type: boolean
                    fallbackReason:
                      description: 'Why `defaultValue` was used: a permission is missing, the object does not exist, or the
                        value cannot be found in it.'
                      type: string
                      enum:
                      - AccessDenied
                      - SourceNotFound
                      - ResolutionFailed
              renderedResources:
                description: The objects that the instance manages.
                type: array
                items:
                  description: An object that the instance manages.
                  type: object
                  required:
                  - apiVersion
                  - kind
                  - name
                  properties:
                    apiVersion:
                      description: The group and version of the object.
                      type: string
                    kind:
                      description: The kind of the object.
                      type: string
                    name:
                      description: The name of the object.
                      type: string
                      maxLength: 253
                    namespace:
                      description: The namespace of the object. Absent for cluster-scoped kinds.
                      type: string
                      maxLength: 63
                    observedGeneration:
                      description: The `metadata.generation` of the object when it was last applied. Absent for kinds that
                        have none.
                      type: integer
                      format: int64
                    status:
                      description: Empty if the object is applied. `Failed` if it could not be deleted; the deletion is retried.
                      type: string
                maxItems: 500
              trackedGVKs:
                description: Every kind that the instance has ever rendered, as `<group>/<version>/<kind>`.
                type: array
                items:
                  type: string
              matchedNamespaces:
                description: The namespaces that the `namespaceSelector` of any parameter matched. Only the first 100 are
                  listed.
                type: array
                items:
                  type: string
                maxItems: 100
              resolvedTemplateRef:
                description: The Template that was rendered.
                type: object
                required:
                - name
                - namespace
                properties:
                  name:
                    description: The name of the Template.
                    type: string
                  namespace:
                    description: The namespace of the Template.
                    type: string
                  generation:
                    description: The generation of the Template.
                    type: integer
                    format: int64
              firstAppliedAt:
                description: When all objects were first applied. If the Template's sync mode is `off`, later changes are
                  not applied.
                type: string
                format: date-time
              outputs:
                description: The values of the Template's outputs, by field and object.
                type: object
                additionalProperties:
                  type: object
                  additionalProperties:
                    type: string
              outputsObservedAt:
                description: When the values in `outputs` last changed.
                type: string
                format: date-time
              conditions:
                description: One condition for each stage that the last reconcile reached, from TemplateResolved to Ready.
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
                description: The number of targets.
                type: integer
                format: int64
              records:
                description: Where the inventory of targets is stored.
                type: object
                required:
                - count
                properties:
                  count:
                    description: The number of targets in the inventory.
                    type: integer
                    format: int64
                  ready:
                    description: The number of targets that are Ready.
                    type: integer
                    format: int64
                  shards:
                    description: The TargetRecords and their digests. Copyhold never treats a missing or damaged TargetRecord
                      as empty.
                    type: array
                    items:
                      description: A reference to a TargetRecord that stores part of the inventory.
                      type: object
                      required:
                      - name
                      - digest
                      - count
                      properties:
                        name:
                          description: The name of the TargetRecord.
                          type: string
                        digest:
                          description: A digest of the TargetRecord's content.
                          type: string
                        count:
                          description: The number of targets in the TargetRecord.
                          type: integer
                          format: int64
            default:
              observedGeneration: -1
    subresources:
      status: {}
