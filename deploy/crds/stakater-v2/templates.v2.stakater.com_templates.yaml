apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: templates.templates.v2.stakater.com
spec:
  group: templates.v2.stakater.com
  names:
    kind: Template
    listKind: TemplateList
    plural: templates
    singular: template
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
        description: Defines the objects that instances render, in its own namespace or in others.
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
            description: What the Template renders, which namespaces may use it, and how drift is handled.
            type: object
            properties:
              gotemplate:
                description: A Go template that renders YAML documents. It can use `.parameters`, `.instance` and the Sprig
                  functions.
                type: string
              helm:
                description: A Helm chart.
                type: object
                required:
                - chart
                properties:
                  chart:
                    description: The chart.
                    type: object
                    required:
                    - repository
                    properties:
                      repository:
                        description: The location of the chart.
                        type: object
                        required:
                        - url
                        - name
                        - version
                        properties:
                          url:
                            description: 'The URL of the repository: `https://...`, or `oci://...` for a registry.'
                            type: string
                            pattern: ^(https?|oci)://
                            minLength: 1
                          name:
                            description: The name of the chart. For a chart in a registry, `NAME@sha256:...` pins it by its
                              digest.
                            type: string
                            minLength: 1
                          version:
                            description: The exact version of the chart. Ranges and `latest` are not allowed.
                            type: string
                            pattern: ^v?(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?$
                            minLength: 5
                          auth:
                            description: The credentials for the repository.
                            type: object
                            properties:
                              secretRef:
                                description: The Secret that contains `username` and `password` (or `token`), or `.dockerconfigjson`
                                  for a registry.
                                type: object
                                required:
                                - name
                                properties:
                                  name:
                                    description: The name of the Secret.
                                    type: string
                                    minLength: 1
                  releaseName:
                    description: The name of the release. Defaults to the name of the instance.
                    type: string
                    maxLength: 53
                  version:
                    description: The major version of Helm that renders the chart.
                    type: string
                    enum:
                    - v3
                    - v4
                    default: v3
                  valuesTemplate:
                    description: A Go template that renders a YAML mapping of values. They override the chart's default values.
                    type: string
              parameters:
                description: The parameters that an instance may set.
                type: array
                items:
                  description: A parameter that an instance may set.
                  type: object
                  required:
                  - name
                  properties:
                    name:
                      description: The name of the parameter. Templates refer to it as `{{ .parameters.name }}`.
                      type: string
                      minLength: 1
                    value:
                      description: 'The default value, used if the instance sets none: a string, a number, a boolean, a list
                        or a map.'
                      x-kubernetes-preserve-unknown-fields: true
                    type:
                      description: The required type of the value. If omitted, any type is accepted.
                      type: string
                      enum:
                      - string
                      - number
                      - bool
                      - array
                      - object
                    required:
                      description: Whether every instance must set the parameter, even if it has a default value.
                      type: boolean
                    disableOverride:
                      description: If true, instances cannot set the parameter.
                      type: boolean
                    exposeInStatus:
                      description: Whether instances show the value in their status. A value from a Secret is never shown.
                      type: boolean
                  x-kubernetes-validations:
                  - message: 'cannot be both required and non-overridable: remove required or disableOverride'
                    reason: FieldValueInvalid
                    rule: '!(has(self.required) && self.required && has(self.disableOverride) && self.disableOverride)'
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              targetNamespaces:
                description: The namespaces in which instances may use the Template. Defaults to the Template's own namespace.
                type: object
                properties:
                  explicit:
                    description: Namespaces by name.
                    type: object
                    properties:
                      allow:
                        description: The namespaces that are allowed. If omitted, all namespaces are allowed, except those
                          in `deny`.
                        type: object
                        properties:
                          literal:
                            description: Names of namespaces. `*` matches all namespaces.
                            type: array
                            items:
                              type: string
                      deny:
                        description: The namespaces that are denied, even if `allow` or the selector matches them.
                        type: object
                        properties:
                          literal:
                            description: Names of namespaces. `*` matches all namespaces.
                            type: array
                            items:
                              type: string
                  selector:
                    description: Selects namespaces by label.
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
              sync:
                description: How drift is handled. Defaults to mode `off`.
                type: object
                properties:
                  mode:
                    description: '`off`: the objects are applied once and never updated. `revert`: changes to the Template
                      are applied and drift is reverted. `strict`: like `revert`, and changes to the objects are also denied.
                      Quote "off", or YAML reads it as false.'
                    type: string
                    enum:
                    - 'off'
                    - revert
                    - strict
                    default: 'off'
                  ignoreFields:
                    description: Fields that other clients may change, as dot paths such as `spec.replicas`. Use `[*]` or
                      `[n]` for list elements.
                    type: array
                    items:
                      type: string
              outputs:
                description: Values from the rendered objects that instances publish in their status.
                type: array
                items:
                  description: Values from one object, from every object of a kind, or from every element of a list in one
                    object.
                  type: object
                  required:
                  - name
                  - fields
                  properties:
                    name:
                      description: The name of the output, used in messages. It must be unique in the Template.
                      type: string
                      minLength: 1
                    from:
                      description: Reads from a single rendered object.
                      type: object
                      required:
                      - apiVersion
                      - kind
                      - name
                      properties:
                        apiVersion:
                          description: The group and version of the objects.
                          type: string
                          minLength: 1
                        kind:
                          description: The kind of the objects.
                          type: string
                          minLength: 1
                        namespace:
                          description: The namespace of the objects. It can be a JSONPath in braces that reads `parameters`
                            or `instance`. `from` defaults to the instance's namespace, and `fromAll` to all namespaces. It
                            is ignored for cluster-scoped kinds.
                          type: string
                        name:
                          description: The name of the object. It can be a JSONPath in braces that reads `parameters` or `instance`.
                          type: string
                          minLength: 1
                    fromAll:
                      description: Reads from every rendered object of a kind.
                      type: object
                      required:
                      - apiVersion
                      - kind
                      properties:
                        apiVersion:
                          description: The group and version of the objects.
                          type: string
                          minLength: 1
                        kind:
                          description: The kind of the objects.
                          type: string
                          minLength: 1
                        namespace:
                          description: The namespace of the objects. It can be a JSONPath in braces that reads `parameters`
                            or `instance`. `from` defaults to the instance's namespace, and `fromAll` to all namespaces. It
                            is ignored for cluster-scoped kinds.
                          type: string
                    forEach:
                      description: A list in the `from` object, as a JSONPath in braces. `fields` are then read from each
                        element of the list.
                      type: string
                      minLength: 1
                    keyTemplate:
                      description: The key of each result in `status.outputs.<field>`, as a JSONPath in braces. It reads the
                        object or, with `forEach`, the element and its index `{.__index}`. Defaults to the name with `from`,
                        to `NAMESPACE/NAME` with `fromAll` (the name for a cluster-scoped kind), and to the index with `forEach`.
                      type: string
                      minLength: 1
                    fields:
                      description: The values to publish.
                      type: array
                      items:
                        description: A value to publish.
                        type: object
                        required:
                        - name
                        - jsonPath
                        properties:
                          name:
                            description: The key in `status.outputs`. It must be unique across all outputs of the Template.
                            type: string
                            minLength: 1
                          jsonPath:
                            description: 'The location of the value, as a JSONPath in braces: `{.spec.clusterIP}`. A path
                              with `[*]`, `..`, a filter or a slice always gives a JSON list, which is `[]` if nothing matches.'
                            type: string
                            minLength: 1
                      minItems: 1
                      x-kubernetes-list-map-keys:
                      - name
                      x-kubernetes-list-type: map
                  x-kubernetes-validations:
                  - message: set exactly one of from and fromAll
                    reason: FieldValueInvalid
                    rule: has(self.from) != has(self.fromAll)
                  - fieldPath: .forEach
                    message: 'forEach needs from, which names the object that contains the list: add from, or remove forEach'
                    reason: FieldValueForbidden
                    rule: '!has(self.forEach) || has(self.from)'
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
            x-kubernetes-validations:
            - message: set exactly one of gotemplate and helm
              reason: FieldValueInvalid
              rule: has(self.gotemplate) != has(self.helm)
          status:
            description: The observed state of the Template.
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
                description: The `metadata.generation` that this status is based on.
                type: integer
                format: int64
              phase:
                description: '`Valid`, `Invalid` (the Template must be edited) or `Error` (the chart cannot be pulled or rendered).'
                type: string
              conditions:
                description: The Valid, ParametersValid, SourceAccessible, DryRunRendered, EnforcementActive and Deleting
                  conditions.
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
            default:
              observedGeneration: -1
    subresources:
      status: {}
