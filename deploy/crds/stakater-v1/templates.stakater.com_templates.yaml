apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: templates.templates.stakater.com
spec:
  group: templates.stakater.com
  names:
    kind: Template
    listKind: TemplateList
    plural: templates
    singular: template
    categories:
    - copyhold
  scope: Cluster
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
        description: Defines the objects that instances render. Its fields are at the top level, not under `spec`.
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
          parameters:
            description: The parameters that an instance may set.
            type: array
            items:
              description: A parameter that an instance may set.
              type: object
              properties:
                name:
                  description: The name of the parameter. Refer to it as `${NAME}`, or as `.NAME` in a Go template.
                  type: string
                value:
                  description: The default value, used if the instance sets none.
                  type: string
                required:
                  description: Whether every instance must set the parameter.
                  type: boolean
                validation:
                  description: A regular expression (RE2) that a value set by an instance must match. Use `^` and `$` to match
                    the whole value.
                  type: string
          resources:
            description: The sources to render.
            type: object
            properties:
              manifests:
                description: Manifests whose strings may contain `${NAME}`. A string that is exactly `${{NAME}}` becomes the
                  value parsed as YAML.
                type: array
                items:
                  description: A Kubernetes manifest. It is stored unchanged, including null values.
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  x-kubernetes-embedded-resource: true
              gotemplate:
                description: A Go template that renders YAML documents. It can use the Sprig functions, and parameters are
                  its root fields.
                type: string
              helm:
                description: A Helm chart.
                type: object
                properties:
                  chart:
                    description: The chart.
                    type: object
                    properties:
                      repository:
                        description: The location of the chart.
                        type: object
                        required:
                        - name
                        properties:
                          name:
                            description: The name of the chart. For a chart in a registry, `NAME@sha256:...` pins it by its
                              digest.
                            type: string
                          version:
                            description: The version of the chart, or a range such as `~1.2`. Defaults to the latest version
                              in the repository.
                            type: string
                          repoUrl:
                            description: 'The URL of the repository: `https://...`, or `oci://...` for a registry.'
                            type: string
                          username:
                            description: The Secret key that contains the user name for the repository.
                            type: object
                            required:
                            - key
                            - name
                            properties:
                              key:
                                description: The key in the Secret's data.
                                type: string
                              name:
                                description: The name of the Secret.
                                type: string
                              namespace:
                                description: The namespace of the Secret. Defaults to the target namespace. Only references
                                  to the target namespace, such as `${NAMESPACE}`, are substituted in this field.
                                type: string
                          password:
                            description: The Secret key that contains the password for the repository.
                            type: object
                            required:
                            - key
                            - name
                            properties:
                              key:
                                description: The key in the Secret's data.
                                type: string
                              name:
                                description: The name of the Secret.
                                type: string
                              namespace:
                                description: The namespace of the Secret. Defaults to the target namespace. Only references
                                  to the target namespace, such as `${NAMESPACE}`, are substituted in this field.
                                type: string
                  releaseName:
                    description: The name of the release. Defaults to the name of the Template.
                    type: string
                  values:
                    description: Values for the chart, as a YAML string. An unquoted `${NAME}` is parsed as a YAML value.
                    type: string
                  setValues:
                    description: Individual values that override `values`.
                    type: array
                    items:
                      description: A chart value, as passed to `helm --set`.
                      type: object
                      required:
                      - name
                      - value
                      properties:
                        name:
                          description: The path of the value, such as `image.tag`.
                          type: string
                        value:
                          description: The value. A substituted parameter always stays a single value, whatever characters
                            it contains.
                          type: string
                        forceString:
                          description: Whether to treat the value as a string even if it looks like a number, as `--set-string`
                            does.
                          type: boolean
              resourceMappings:
                description: Existing Secrets and ConfigMaps to copy. A TemplateInstance can copy only from namespaces of
                  its own tenant, or from any namespace if there are no tenants.
                type: object
                properties:
                  secrets:
                    description: Secrets to copy.
                    type: array
                    items:
                      description: An existing object to copy.
                      type: object
                      required:
                      - name
                      - namespace
                      properties:
                        name:
                          description: The name of the object, and of its copies.
                          type: string
                        namespace:
                          description: The namespace of the object.
                          type: string
                  configMaps:
                    description: ConfigMaps to copy.
                    type: array
                    items:
                      description: An existing object to copy.
                      type: object
                      required:
                      - name
                      - namespace
                      properties:
                        name:
                          description: The name of the object, and of its copies.
                          type: string
                        namespace:
                          description: The namespace of the object.
                          type: string
          spec:
            description: Always empty. The fields of a Template are at the top level, next to `metadata`.
            type: object
          status:
            description: Always empty.
            type: object
    subresources:
      status: {}
