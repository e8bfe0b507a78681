apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: permitrecords.copyhold.dev
spec:
  group: copyhold.dev
  names:
    kind: PermitRecord
    listKind: PermitRecordList
    plural: permitrecords
    singular: permitrecord
    categories:
    - copyhold
  scope: Cluster
  versions:
  - name: v1alpha1
    served: true
    storage: true
    additionalPrinterColumns:
    - name: Namespace
      type: string
      jsonPath: .permit.metadata.namespace
    - name: Permit
      type: string
      jsonPath: .permit.metadata.name
    - name: Template
      type: string
      jsonPath: .permit.spec.template.name
    - name: Requester
      type: string
      jsonPath: .permit.spec.requester.name
    - name: Keep Until
      type: string
      jsonPath: .permit.status.keepUntil
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        description: Keeps an ended ResourcePermit for auditing after its namespace was deleted. It grants nothing. Its name
          is the UID of the permit. Only the controller writes PermitRecords. Use `copyhold permit report` to read them.
        type: object
        required:
        - permit
        properties:
          apiVersion:
            description: The group and version of this representation of the object.
            type: string
          kind:
            description: The kind of the object.
            type: string
          metadata:
            type: object
          permit:
            description: The ResourcePermit with its signed audit trail. The controller deletes the record after the permit's
              `status.keepUntil`.
            type: object
            x-kubernetes-preserve-unknown-fields: true
