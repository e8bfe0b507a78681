apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: templateinstances.tenantoperator.stakater.com
spec:
  group: tenantoperator.stakater.com
  names:
    kind: TemplateInstance
    listKind: TemplateInstanceList
    plural: templateinstances
    singular: templateinstance
    categories:
    - copyhold
  scope: Namespaced
  versions:
  - name: v1alpha1
    served: true
    storage: true
    additionalPrinterColumns:
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        description: Renders a Template into the instance's namespace.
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
            description: The Template to render into this namespace, and its parameter values.
            type: object
            required:
            - template
            properties:
              sync:
                description: Whether to apply changes to the Template and its copied objects, and to repair drift. If false,
                  each namespace keeps the objects as they were first applied.
                type: boolean
              parameters:
                description: Values for the Template's parameters.
                type: array
                items:
                  description: A value for one parameter of the Template.
                  type: object
                  properties:
                    name:
                      description: The name of the parameter, as the Template declares it.
                      type: string
                    value:
                      description: The value of the parameter.
                      type: string
              template:
                description: The name of the Template. To change it, delete and recreate the instance.
                type: string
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
                description: The `metadata.generation` that this status is based on.
                type: integer
                format: int64
              renderingStored:
                description: Whether Copyhold has stored a rendering of this instance, to keep its generated values.
                type: boolean
              referencesChecked:
                description: Whether the objects that must outlive this instance have lost the owner references of releases
                  before 0.5.0.
                type: boolean
              heirs:
                description: The UIDs of the other resources that are expected to take over objects of this instance.
                type: array
                items:
                  type: string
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
              status:
                description: '`Deployed` or `Failed`. Empty until the result is known.'
                type: string
              reason:
                description: A machine-readable reason for the state.
                type: string
              message:
                description: A human-readable description of the state.
                type: string
              templateHash:
                description: A digest of the last rendered manifests.
                type: string
              templateManifests:
                description: The last rendered manifests, as YAML. Secret values are shown as digests.
                type: string
              mappedSecrets:
                description: The state of each copied Secret, by name.
                type: object
                additionalProperties:
                  description: The state of one copied object.
                  type: object
                  properties:
                    status:
                      description: '`Deployed` or `Failed`.'
                      type: string
                    reason:
                      description: Why the copy failed.
                      type: string
              mappedConfigmaps:
                description: The state of each copied ConfigMap, by name.
                type: object
                additionalProperties:
                  description: The state of one copied object.
                  type: object
                  properties:
                    status:
                      description: '`Deployed` or `Failed`.'
                      type: string
                    reason:
                      description: Why the copy failed.
                      type: string
              observedAt:
                description: When a target was last applied.
                type: string
                format: date-time
              conditions:
                description: The Ready, Reconciling and Stalled conditions.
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
