apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: databases.shop.example.com
spec:
  group: shop.example.com
  scope: Namespaced
  names: {kind: Database, plural: databases, singular: database}
  versions:
  - name: v1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
    - {name: Endpoint, type: string, jsonPath: .status.endpoint}
    schema:
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          spec:
            type: object
            required: [version]
            properties:
              version: {type: string, description: The version of PostgreSQL.}
              expose: {type: boolean, default: true, description: Whether the database has a Service.}
          status:
            type: object
            properties:
              endpoint: {type: string}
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
