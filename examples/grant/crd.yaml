apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: grants.access.example.com
spec:
  group: access.example.com
  scope: Namespaced
  names: {kind: Grant, plural: grants, singular: grant}
  versions:
  - name: v1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - {name: User, type: string, jsonPath: .spec.user}
    - {name: Approved, type: boolean, jsonPath: .status.approved}
    - {name: Until, type: string, jsonPath: .status.until}
    schema:
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          spec:
            type: object
            required: [user, seconds]
            x-kubernetes-validations:
            - {rule: self == oldSelf, message: "spec cannot be changed: create another Grant"}
            properties:
              user: {type: string, minLength: 1, maxLength: 253, description: The user who may read the Pods and their logs.}
              seconds: {type: integer, minimum: 1, maximum: 28800, description: The duration of the access.}
          status:
            type: object
            properties:
              approved: {type: boolean, description: A reviewer sets it.}
              until: {type: string, format: date-time, description: The operator sets it at the approval.}
              # Copyhold writes these.
              processedItems:
                type: array
                items: {type: object, x-kubernetes-preserve-unknown-fields: true}
              targetRecords:
                type: object
                x-kubernetes-preserve-unknown-fields: true
              conditions:
                type: array
                items: {type: object, x-kubernetes-preserve-unknown-fields: true}
