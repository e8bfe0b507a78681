apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: tenantresources.copyhold.dev
spec:
  group: copyhold.dev
  names:
    kind: TenantResource
    listKind: TenantResourceList
    plural: tenantresources
    singular: tenantresource
    shortNames:
    - tr
    categories:
    - copyhold
  scope: Namespaced
  versions:
  - name: v1alpha1
    served: true
    storage: true
    additionalPrinterColumns:
    - name: Items
      type: integer
      jsonPath: .status.size
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].status
    - name: Status
      type: string
      jsonPath: .status.summary
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Rollout
      type: string
      jsonPath: .status.rollout.summary
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: Applies resources to each namespace of the tenant that its own namespace belongs to.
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
            description: The objects to apply to the tenant's namespaces, and the ServiceAccount to use.
            type: object
            required:
            - resources
            properties:
              dependsOn:
                description: Objects of the same kind (and namespace) that must be Ready before this one is applied. Once
                  this spec is applied, it does not wait for a dependency that fails in only some namespaces, Tenants or items.
                type: array
                items:
                  description: A reference to another object of the same kind in the same namespace.
                  type: object
                  required:
                  - name
                  properties:
                    name:
                      description: The name of the object that must be Ready first.
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      maxLength: 253
                maxItems: 64
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              resyncPeriod:
                description: The interval between full reconciles, as a Go duration (`10m`, `1h30m`). `0s` disables them.
                  You rarely need to change it, because changes to watched objects trigger a reconcile.
                type: string
                default: 10m
                pattern: ^(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                maxLength: 32
              cordoned:
                description: 'Suspends reconciliation: no targets are applied or pruned. Deleting this object still cleans
                  up its targets.'
                type: boolean
                default: false
              resources:
                description: Groups of targets (the objects to manage). Each group is rendered once for every namespace or
                  tenant in the scope.
                type: array
                items:
                  description: A group of targets with one policy. Copyhold applies what the sources render and prunes what
                    they no longer render.
                  type: object
                  properties:
                    name:
                      description: An optional name for the group. It must be unique within the object.
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      maxLength: 63
                    policy:
                      description: How the targets of this group are applied, protected and pruned.
                      type: object
                      default: {}
                      properties:
                        creation:
                          description: 'What to do if the object already exists. `Owner`: report a conflict, unless this resource
                            created the object. Resources of one kind can also share an object that one of them created. `Merge`:
                            adopt the object. `TakeOver`: take the object from another tool, remove that tool''s other fields,
                            and treat the object as created. A GlobalTenantResource also takes the object from a parent that
                            a tenant can write. A permit template cannot use it.'
                          type: string
                          enum:
                          - Owner
                          - Merge
                          - TakeOver
                          default: Owner
                        protect:
                          description: Denies updates and deletion of the targets, even to administrators. Copyhold and the
                            impersonated ServiceAccount are exempt. Parents that a tenant can write are bound by the platform's
                            protection, and theirs binds no administrator.
                          type: boolean
                          default: true
                        protection:
                          description: 'What `protect` denies. `Object` (the default): every update. `Fields`: only updates
                            of the fields that Copyhold applies. Both deny deletion. An adopted Namespace is always protected
                            as `Fields`, and can be deleted.'
                          type: string
                          enum:
                          - Object
                          - Fields
                        force:
                          description: Takes over fields that another field manager owns with a different value, instead of
                            reporting a conflict.
                          type: boolean
                          default: false
                        deletion:
                          description: 'What happens to a target that is no longer desired. `Remove`: a created target is
                            deleted, and the fields of an adopted one are released. `Orphan`: the content is kept, and Copyhold''s
                            labels and annotations are removed.'
                          type: string
                          enum:
                          - Remove
                          - Orphan
                          default: Remove
                        confirmDeletion:
                          description: Makes every deletion of a target wait for a confirmation with the annotation `copyhold.dev/confirm-prune`.
                            Without it, only the deletion of data waits. A deleted resource leaves such targets behind, apart
                            from roles and bindings. Defaults to false. A permit template cannot use it.
                          type: boolean
                        disposable:
                          description: Deletes the data of this group without a confirmation, such as a claim or a preview
                            Namespace. The delete budget still applies. It counts for a target once the group has rendered
                            that target with it. Defaults to false. A permit template cannot use it.
                          type: boolean
                        condition:
                          description: A CEL expression that can use `object` (the live target, or null) and `now`. The target
                            is written only while it is true. For example, `object == null` creates the target and never updates
                            it. If omitted, the target is always applied.
                          type: string
                          maxLength: 4096
                        mergeLists:
                          description: Paths of lists that server-side apply replaces as a whole, such as `.imagePullSecrets`.
                            Copyhold adds its entries to these lists, keeps the other entries, and later removes only its
                            own. A path consists of up to six field names.
                          type: array
                          items:
                            type: string
                            pattern: ^(\.[A-Za-z_][-A-Za-z0-9_]*){1,6}$
                            maxLength: 256
                          maxItems: 16
                        recreate:
                          description: 'Deletes a target and creates it again if a change concerns an immutable field. This
                            applies only to objects that Copyhold created, and only if the API server accepts the new object
                            in a dry run. It never applies with `deletion: Orphan`. Unless it is `disposable`, data needs
                            a confirmation with the annotation `copyhold.dev/confirm-prune`. Defaults to false. A binding
                            whose `roleRef` changes is replaced without this field. The copy of a Secret needs no dry run.'
                          type: boolean
                        wait:
                          description: Reports Ready only while the targets are healthy, such as a Deployment whose Pods are
                            available, or a Job that is complete. Defaults to false. A permit template cannot use it.
                          type: boolean
                        readyExpr:
                          description: A CEL expression that is true if a target is healthy, such as `object.status.phase
                            == 'Bound'`. It can use `object` and `now`, and it implies `wait`. If it reads a field that does
                            not exist, the target is not healthy yet.
                          type: string
                          maxLength: 4096
                        restart:
                          description: 'When the data of a target changes, restarts the Deployments, StatefulSets and DaemonSets
                            of its namespace that use it and have the label `copyhold.dev/restart: "true"`. With `wait`, the
                            target is healthy once they have rolled out. The group may have only Secrets and ConfigMaps. Defaults
                            to false. A permit template cannot use it.'
                          type: boolean
                        rollout:
                          description: '`Waves` (the default): with `spec.rollout`, a change of this group reaches the namespaces
                            in waves. `Immediate`: it reaches all of them at once, even while the rollout is halted or paused.
                            Use it for credentials.'
                          type: string
                          enum:
                          - Waves
                          - Immediate
                      x-kubernetes-validations:
                      - fieldPath: .condition
                        message: 'the condition is empty: write a CEL expression, or omit the field to always apply the targets'
                        reason: FieldValueInvalid
                        rule: '!has(self.condition) || self.condition.matches(''\\S'')'
                      - fieldPath: .readyExpr
                        message: 'readyExpr is empty: write a CEL expression, or omit the field'
                        reason: FieldValueInvalid
                        rule: '!has(self.readyExpr) || self.readyExpr.matches(''\\S'')'
                      - fieldPath: .readyExpr
                        message: 'with restart, the workloads decide the health of a target: replace readyExpr with wait:
                          true'
                        reason: FieldValueForbidden
                        rule: '!has(self.readyExpr) || !has(self.restart) || !self.restart'
                      - fieldPath: .disposable
                        message: 'disposable deletes without a confirmation, and confirmDeletion asks for one: remove one
                          of them'
                        reason: FieldValueForbidden
                        rule: '!has(self.disposable) || !self.disposable || !has(self.confirmDeletion) || !self.confirmDeletion'
                    namespaceSelector:
                      description: Restricts the group to the namespaces in the scope that match this selector. Defaults to
                        all of them.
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
                                description: How the value of the key relates to `values`. `NotIn` and `DoesNotExist` also
                                  match objects without the key.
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
                              message: 'operators In and NotIn need at least one value, Exists and DoesNotExist allow none:
                                add or remove `values`'
                              reason: FieldValueInvalid
                              rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                          maxItems: 32
                    namespaceNames:
                      description: Restricts the group to the namespaces in the scope with these names. If `namespaceSelector`
                        is set too, both must match.
                      type: object
                      properties:
                        include:
                          description: A namespace must match one of these patterns. Defaults to all namespaces. Only a GlobalTenantResource
                            can select a namespace that starts with `kube-`, and it must list the exact name.
                          type: array
                          items:
                            type: string
                            maxLength: 128
                            minLength: 1
                          maxItems: 256
                          minItems: 1
                        exclude:
                          description: A namespace that matches one of these patterns is excluded, even if it matches `include`.
                          type: array
                          items:
                            type: string
                            maxLength: 128
                            minLength: 1
                          maxItems: 256
                      x-kubernetes-validations:
                      - fieldPath: .include
                        message: 'an entry is not a name or a pattern: use lowercase names and wildcards such as team-*, not
                          regular expressions'
                        reason: FieldValueInvalid
                        rule: '!has(self.include) || self.include.all(one, !one.matches(r''[^-a-z0-9*?!\[\]]''))'
                      - fieldPath: .exclude
                        message: 'an entry is not a name or a pattern: use lowercase names and wildcards such as team-*, not
                          regular expressions'
                        reason: FieldValueInvalid
                        rule: '!has(self.exclude) || self.exclude.all(one, !one.matches(r''[^-a-z0-9*?!\[\]]''))'
                    engine:
                      description: '`jinja` (the default): the strings of this group are Jinja2 templates. `none`: they are
                        applied as they are written. Use `none` for alert rules, dashboards and scripts that contain `{{`.
                        `gotemplate`: `template` is a Go template, and the other strings are Jinja2 templates. Permit templates
                        cannot use `gotemplate`.'
                      type: string
                      enum:
                      - jinja
                      - none
                      - gotemplate
                    missingKey:
                      description: 'What a Go template does with a missing key. `zero` (the default): the key has no value,
                        and reading a field of it fails. `invalid`: its fields have no value either. `error`: rendering fails.
                        Requires `engine: gotemplate`.'
                      type: string
                      enum:
                      - zero
                      - error
                      - invalid
                    forEach:
                      description: Renders the group once for each of these objects. Templates and the other queries can read
                        the object as `item`. An item that fails keeps its targets, and does not affect the other items. Permit
                        templates cannot use it.
                      type: object
                      required:
                      - apiVersion
                      - kind
                      properties:
                        apiVersion:
                          description: The group and version of the objects, such as `v1` or `apps/v1`.
                          type: string
                          pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          maxLength: 317
                        kind:
                          description: The kind of the objects.
                          type: string
                          pattern: ^[A-Za-z][-A-Za-z0-9]*$
                          maxLength: 63
                        namespace:
                          description: The namespace to read from. It is a template that can use `tenant`, `namespace` and
                            `parent`. Defaults to the target namespace. In the `namespacedItems` of a TenantResource, it defaults
                            to the namespace of the TenantResource.
                          type: string
                          maxLength: 1024
                          minLength: 1
                        name:
                          description: The name of a single object. It is a template that can use `tenant`, `namespace` and
                            `parent`.
                          type: string
                          maxLength: 1024
                          minLength: 1
                        selector:
                          description: Selects objects by label. If neither `name` nor `selector` is set, all objects of the
                            kind are read.
                          type: object
                          properties:
                            matchLabels:
                              description: Labels that the object must have, with these values. Values are templates that
                                can use `tenant`, `namespace` and `parent`.
                              type: object
                              additionalProperties:
                                type: string
                                maxLength: 1024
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
                                    description: How the value of the key relates to `values`. `NotIn` and `DoesNotExist`
                                      also match objects without the key.
                                    type: string
                                    enum:
                                    - In
                                    - NotIn
                                    - Exists
                                    - DoesNotExist
                                  values:
                                    description: Required for `In` and `NotIn`, and must be empty for `Exists` and `DoesNotExist`.
                                      Each is a template, like `name`.
                                    type: array
                                    items:
                                      type: string
                                      maxLength: 1024
                                    maxItems: 64
                                x-kubernetes-validations:
                                - fieldPath: .values
                                  message: 'operators In and NotIn need at least one value, Exists and DoesNotExist allow
                                    none: add or remove `values`'
                                  reason: FieldValueInvalid
                                  rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                              maxItems: 32
                        optional:
                          description: Whether the object in `name` may be missing. Defaults to true. If false, its targets
                            stay while it is missing.
                          type: boolean
                        where:
                          description: A CEL expression that must be true for an object, such as `item.spec.replicas > 1`.
                            It can read the object as `item`, and `namespace` and `tenant`. In `forEach`, it can also read
                            `context`. The other queries of that group can read its item as `each`. Permit templates cannot
                            use it.
                          type: string
                          maxLength: 4096
                          minLength: 1
                        status:
                          description: Whether templates and `where` can read the status of the objects. If true, each change
                            of a status renders the group again. Defaults to false. A copy never has a status. Permit templates
                            cannot use it.
                          type: boolean
                      x-kubernetes-validations:
                      - fieldPath: .selector
                        message: 'name and selector cannot both be set: remove one of them'
                        reason: FieldValueForbidden
                        rule: '!has(self.name) || !has(self.selector)'
                    context:
                      description: Existing objects that the templates of this group can read.
                      type: object
                      properties:
                        resources:
                          description: The objects to read, each under its own index.
                          type: array
                          items:
                            description: Existing objects that templates can read as the list `context.<index>`.
                            type: object
                            required:
                            - apiVersion
                            - kind
                            - index
                            properties:
                              apiVersion:
                                description: The group and version of the objects, such as `v1` or `apps/v1`.
                                type: string
                                pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                maxLength: 317
                              kind:
                                description: The kind of the objects.
                                type: string
                                pattern: ^[A-Za-z][-A-Za-z0-9]*$
                                maxLength: 63
                              namespace:
                                description: The namespace to read from. It is a template that can use `tenant`, `namespace`
                                  and `parent`. Defaults to the target namespace. In the `namespacedItems` of a TenantResource,
                                  it defaults to the namespace of the TenantResource.
                                type: string
                                maxLength: 1024
                                minLength: 1
                              name:
                                description: The name of a single object. It is a template that can use `tenant`, `namespace`
                                  and `parent`.
                                type: string
                                maxLength: 1024
                                minLength: 1
                              selector:
                                description: Selects objects by label. If neither `name` nor `selector` is set, all objects
                                  of the kind are read.
                                type: object
                                properties:
                                  matchLabels:
                                    description: Labels that the object must have, with these values. Values are templates
                                      that can use `tenant`, `namespace` and `parent`.
                                    type: object
                                    additionalProperties:
                                      type: string
                                      maxLength: 1024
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
                                          description: How the value of the key relates to `values`. `NotIn` and `DoesNotExist`
                                            also match objects without the key.
                                          type: string
                                          enum:
                                          - In
                                          - NotIn
                                          - Exists
                                          - DoesNotExist
                                        values:
                                          description: Required for `In` and `NotIn`, and must be empty for `Exists` and `DoesNotExist`.
                                            Each is a template, like `name`.
                                          type: array
                                          items:
                                            type: string
                                            maxLength: 1024
                                          maxItems: 64
                                      x-kubernetes-validations:
                                      - fieldPath: .values
                                        message: 'operators In and NotIn need at least one value, Exists and DoesNotExist
                                          allow none: add or remove `values`'
                                        reason: FieldValueInvalid
                                        rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values)
                                          > 0)
                                    maxItems: 32
                              optional:
                                description: Whether the object in `name` may be missing. If false, a missing object blocks
                                  the targets rendered from it.
                                type: boolean
                                default: true
                              where:
                                description: A CEL expression that must be true for an object, such as `item.spec.replicas
                                  > 1`. It can read the object as `item`, and `namespace` and `tenant`. In `forEach`, it can
                                  also read `context`. The other queries of that group can read its item as `each`. Permit
                                  templates cannot use it.
                                type: string
                                maxLength: 4096
                                minLength: 1
                              status:
                                description: Whether templates and `where` can read the status of the objects. If true, each
                                  change of a status renders the group again. Defaults to false. A copy never has a status.
                                  Permit templates cannot use it.
                                type: boolean
                              index:
                                description: Templates read the objects as the list `context.<index>`. The name must be unique
                                  in the group, and can contain letters, digits and underscores.
                                type: string
                                pattern: ^[A-Za-z][A-Za-z0-9_]*$
                                maxLength: 63
                            x-kubernetes-validations:
                            - fieldPath: .selector
                              message: 'name and selector cannot both be set: remove one of them'
                              reason: FieldValueForbidden
                              rule: '!has(self.name) || !has(self.selector)'
                            - fieldPath: .index
                              message: 'must not be the name of a map method (clear, copy, fromkeys, get, items, keys, pop,
                                popitem, setdefault, update, values): choose another name'
                              reason: FieldValueInvalid
                              rule: '!(self.index in [''clear'', ''copy'', ''fromkeys'', ''get'', ''items'', ''keys'', ''pop'',
                                ''popitem'', ''setdefault'', ''update'', ''values''])'
                          maxItems: 32
                          x-kubernetes-list-map-keys:
                          - index
                          x-kubernetes-list-type: map
                    targets:
                      description: The objects to apply. Their strings are Jinja2 templates, such as `{{ tenant.metadata.name
                        }}`. A string that is a single expression keeps the type of its result.
                      type: array
                      items:
                        description: A manifest whose strings are templates. A string that is a single expression keeps the
                          type of its result.
                        type: object
                        required:
                        - apiVersion
                        - kind
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          apiVersion:
                            description: The group and version of the target, such as `v1` or `apps/v1`.
                            type: string
                            minLength: 1
                          kind:
                            description: The kind of the target. For `List` or a list such as `ConfigMapList`, each entry
                              of `items` is a target.
                            type: string
                            minLength: 1
                          metadata:
                            description: The metadata of the target. Strings are templates.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              name:
                                description: 'The name of the target. Only a list may omit it. `generateName` is not supported:
                                  Copyhold tracks targets by name.'
                                type: string
                                minLength: 1
                        x-kubernetes-validations:
                        - fieldPath: .metadata
                          message: 'metadata is required: add it, unless the target is a list such as ConfigMapList'
                          reason: FieldValueRequired
                          rule: has(self.metadata) || self.kind.endsWith('List')
                        - fieldPath: .metadata.name
                          message: 'a name is required: add it, unless the target is a list such as ConfigMapList'
                          reason: FieldValueRequired
                          rule: '!has(self.metadata) || has(self.metadata.name) || self.kind.endsWith(''List'')'
                      maxItems: 256
                      minItems: 1
                    template:
                      description: 'A template that renders any number of YAML documents. Use it for loops and for conditional
                        objects. It is a Jinja2 template unless `engine` is set. It may have 262,144 characters (256 KiB):
                        split a longer one into several groups.'
                      type: string
                      pattern: \S
                      maxLength: 262144
                    namespacedItems:
                      description: Existing objects to copy into each namespace in the scope. The copies are kept in sync
                        with their source.
                      type: array
                      items:
                        description: Selects existing objects by name, by label, or all of a kind. The impersonated ServiceAccount
                          must be able to read them.
                        type: object
                        required:
                        - apiVersion
                        - kind
                        properties:
                          apiVersion:
                            description: The group and version of the objects, such as `v1` or `apps/v1`.
                            type: string
                            pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            maxLength: 317
                          kind:
                            description: The kind of the objects.
                            type: string
                            pattern: ^[A-Za-z][-A-Za-z0-9]*$
                            maxLength: 63
                          namespace:
                            description: The namespace to read from. It is a template that can use `tenant`, `namespace` and
                              `parent`. Defaults to the target namespace. In the `namespacedItems` of a TenantResource, it
                              defaults to the namespace of the TenantResource.
                            type: string
                            maxLength: 1024
                            minLength: 1
                          name:
                            description: The name of a single object. It is a template that can use `tenant`, `namespace`
                              and `parent`.
                            type: string
                            maxLength: 1024
                            minLength: 1
                          selector:
                            description: Selects objects by label. If neither `name` nor `selector` is set, all objects of
                              the kind are read.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that the object must have, with these values. Values are templates that
                                  can use `tenant`, `namespace` and `parent`.
                                type: object
                                additionalProperties:
                                  type: string
                                  maxLength: 1024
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
                                      description: How the value of the key relates to `values`. `NotIn` and `DoesNotExist`
                                        also match objects without the key.
                                      type: string
                                      enum:
                                      - In
                                      - NotIn
                                      - Exists
                                      - DoesNotExist
                                    values:
                                      description: Required for `In` and `NotIn`, and must be empty for `Exists` and `DoesNotExist`.
                                        Each is a template, like `name`.
                                      type: array
                                      items:
                                        type: string
                                        maxLength: 1024
                                      maxItems: 64
                                  x-kubernetes-validations:
                                  - fieldPath: .values
                                    message: 'operators In and NotIn need at least one value, Exists and DoesNotExist allow
                                      none: add or remove `values`'
                                    reason: FieldValueInvalid
                                    rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                                maxItems: 32
                          optional:
                            description: Whether the object in `name` may be missing. If false, a missing object blocks the
                              targets rendered from it.
                            type: boolean
                            default: true
                          where:
                            description: A CEL expression that must be true for an object, such as `item.spec.replicas > 1`.
                              It can read the object as `item`, and `namespace` and `tenant`. In `forEach`, it can also read
                              `context`. The other queries of that group can read its item as `each`. Permit templates cannot
                              use it.
                            type: string
                            maxLength: 4096
                            minLength: 1
                          status:
                            description: Whether templates and `where` can read the status of the objects. If true, each change
                              of a status renders the group again. Defaults to false. A copy never has a status. Permit templates
                              cannot use it.
                            type: boolean
                          as:
                            description: The name of the copy. It is a template that can use `tenant`, `namespace` and `parent`.
                              Requires `name`, which is also the default.
                            type: string
                            maxLength: 1024
                            minLength: 1
                          keys:
                            description: 'The keys of a ConfigMap or Secret to copy, such as `[ca.crt]`. Defaults to all.
                              A Secret becomes `Opaque` if its type requires a key that is not listed. With `optional: false`,
                              a missing key blocks the copies. A copy with `keys` inherits no annotation.'
                            type: array
                            items:
                              type: string
                              pattern: ^[-._a-zA-Z0-9]+$
                              maxLength: 253
                            maxItems: 64
                            minItems: 1
                          renameKeys:
                            description: 'New names for keys of a ConfigMap or Secret, such as `{tls.crt: cert.pem}`. `keys`
                              lists the names in the source. A Secret becomes `Opaque` if its type requires a key that is
                              renamed.'
                            type: object
                            additionalProperties:
                              type: string
                              pattern: ^[-._a-zA-Z0-9]+$
                              maxLength: 253
                            maxProperties: 64
                        x-kubernetes-validations:
                        - fieldPath: .selector
                          message: 'name and selector cannot both be set: remove one of them'
                          reason: FieldValueForbidden
                          rule: '!has(self.name) || !has(self.selector)'
                        - fieldPath: .as
                          message: '`as` renames a single copy: set name, or remove `as`'
                          reason: FieldValueForbidden
                          rule: '!has(self.__as__) || has(self.name)'
                        - fieldPath: .keys
                          message: 'only a ConfigMap or a Secret has keys: remove the field'
                          reason: FieldValueForbidden
                          rule: '!has(self.keys) || (self.apiVersion == ''v1'' && (self.kind == ''ConfigMap'' || self.kind
                            == ''Secret''))'
                        - fieldPath: .renameKeys
                          message: 'only a ConfigMap or a Secret has keys to rename: remove the field'
                          reason: FieldValueForbidden
                          rule: '!has(self.renameKeys) || (self.apiVersion == ''v1'' && (self.kind == ''ConfigMap'' || self.kind
                            == ''Secret''))'
                      maxItems: 64
                      minItems: 1
                    additionalMetadata:
                      description: Labels and annotations for every target of this group. They override rendered ones.
                      type: object
                      properties:
                        labels:
                          description: Labels to add. Values are templates.
                          type: object
                          additionalProperties:
                            type: string
                          maxProperties: 64
                        annotations:
                          description: Annotations to add. Values are templates.
                          type: object
                          additionalProperties:
                            type: string
                          maxProperties: 64
                  x-kubernetes-validations:
                  - message: 'at least one source is required: add targets, template or namespacedItems'
                    reason: FieldValueRequired
                    rule: has(self.targets) || has(self.template) || has(self.namespacedItems)
                  - fieldPath: .engine
                    message: 'engine: gotemplate applies only to the field template: add a template, or remove engine'
                    reason: FieldValueInvalid
                    rule: '!has(self.engine) || self.engine != ''gotemplate'' || has(self.template)'
                  - fieldPath: .missingKey
                    message: 'missingKey applies only to Go templates: set engine: gotemplate, or remove missingKey'
                    reason: FieldValueForbidden
                    rule: '!has(self.missingKey) || (has(self.engine) && self.engine == ''gotemplate'')'
                maxItems: 100
                minItems: 1
              rollout:
                description: Applies a change of the spec or of a shared source in waves, and halts if it fails. By default,
                  a change reaches all namespaces at once.
                type: object
                properties:
                  canary:
                    description: Selects the namespaces that get a change first, all in one wave. With scope `Tenant`, it
                      selects Tenants.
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
                            message: 'operators In and NotIn need at least one value, Exists and DoesNotExist allow none:
                              add or remove `values`'
                            reason: FieldValueInvalid
                            rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                        maxItems: 32
                  stages:
                    description: The order of the namespaces after the canaries. The namespaces that no stage selects come
                      last.
                    type: array
                    items:
                      description: The namespaces that get a change after those of the earlier stages.
                      type: object
                      required:
                      - name
                      - selector
                      properties:
                        name:
                          description: The name of the stage. It must be unique within the rollout.
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          maxLength: 63
                        selector:
                          description: Selects the namespaces of the stage, or with scope `Tenant` the Tenants. A namespace
                            is in the first stage that matches.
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
                                    description: How the value of the key relates to `values`. `NotIn` and `DoesNotExist`
                                      also match objects without the key.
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
                                  message: 'operators In and NotIn need at least one value, Exists and DoesNotExist allow
                                    none: add or remove `values`'
                                  reason: FieldValueInvalid
                                  rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                              maxItems: 32
                        batchSize:
                          description: 'The size of each wave: a number, or a percentage of the namespaces of this stage.
                            Defaults to `spec.rollout.batchSize`.'
                          pattern: ^([1-9][0-9]?|100)%$
                          minimum: 1
                          x-kubernetes-int-or-string: true
                        promotion:
                          description: '`Automatic`: the stage starts when the earlier ones have passed. `Manual`: it also
                            waits for `copyhold rollout promote`. So do the namespaces after it, even if the stage is empty.'
                          type: string
                          enum:
                          - Automatic
                          - Manual
                    maxItems: 16
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  batchSize:
                    description: 'The size of each further wave: a number of namespaces, or a percentage of all of them, which
                      is rounded up.'
                    default: 10%
                    x-kubernetes-int-or-string: true
                  interval:
                    description: How long a wave must stay healthy before the next one starts, as a Go duration.
                    type: string
                    default: 0s
                    pattern: ^(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    maxLength: 32
                  timeout:
                    description: A namespace that has received the change has failed if it stays unhealthy for this long.
                      A recovery that is shorter than `interval` does not restart this time, and extends it by at most `interval`.
                    type: string
                    default: 10m
                    pattern: ^(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    maxLength: 32
                  maxFailures:
                    description: How many namespaces may fail. One more halts the rollout.
                    type: integer
                    format: int64
                    default: 0
                    minimum: 0
                  revert:
                    description: '`Waves`: a revert is rolled out like any other change. `Immediate`: a namespace skips waves
                      and promotions if all its waiting targets return to their manifests of the last completed rollout. A
                      pause still applies.'
                    type: string
                    enum:
                    - Waves
                    - Immediate
                x-kubernetes-validations:
                - fieldPath: .batchSize
                  message: must be a number from 1, without quotes, or a percentage from 1% to 100%
                  reason: FieldValueInvalid
                  rule: 'type(self.batchSize) == int ? self.batchSize >= 1 : self.batchSize.matches(''^([1-9][0-9]?|100)%$'')'
                - fieldPath: .timeout
                  message: timeout must be at least 1s
                  reason: FieldValueInvalid
                  rule: duration(self.timeout) >= duration('1s')
              serviceAccount:
                description: The ServiceAccount in this namespace that Copyhold impersonates for reads and writes. You need
                  the permission to impersonate it. Defaults to the ServiceAccount `default`, which normally has no permissions.
                type: object
                required:
                - name
                properties:
                  name:
                    description: The name of the ServiceAccount.
                    type: string
                    pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                    maxLength: 253
            x-kubernetes-validations:
            - fieldPath: .resources
              message: 'two groups have the same name: rename one of them'
              reason: FieldValueDuplicate
              rule: self.resources.all(a, !has(a.name) || self.resources.exists_one(b, has(b.name) && b.name == a.name))
            - fieldPath: .resyncPeriod
              message: resyncPeriod must be 0s (never) or at least 1s, and less than 292 years
              reason: FieldValueInvalid
              rule: duration(self.resyncPeriod) == duration('0s') || duration(self.resyncPeriod) >= duration('1s')
          status:
            description: The observed state of this object and its targets.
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
                description: The number of targets.
                type: integer
                format: int64
              serviceAccount:
                description: The ServiceAccount that Copyhold impersonates for this object.
                type: object
                required:
                - namespace
                - name
                properties:
                  namespace:
                    description: The namespace of the ServiceAccount.
                    type: string
                  name:
                    description: The name of the ServiceAccount.
                    type: string
              processedItems:
                description: The inventory of targets. If it is too large, this lists up to 50 failed targets, and `records`
                  locates the rest.
                type: array
                items:
                  description: The inventory entry of one target.
                  type: object
                  required:
                  - kind
                  - name
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    group:
                      description: The API group of the target. Empty for the core group.
                      type: string
                    version:
                      description: The API version in which the target was written.
                      type: string
                    kind:
                      description: The kind of the target.
                      type: string
                    namespace:
                      description: The namespace of the target. Empty for cluster-scoped kinds.
                      type: string
                    name:
                      description: The name of the target.
                      type: string
                    tenant:
                      description: The tenant that the target was rendered for.
                      type: string
                    uid:
                      description: The UID of the target.
                      type: string
                    resource:
                      description: The plural resource name, which lets Copyhold prune the target without API discovery.
                      type: string
                    unit:
                      description: The namespace or tenant that the target was rendered for.
                      type: string
                    resourceGroup:
                      description: 'The entry of `spec.resources` that last rendered the target: its name, or a digest if
                        it has no name. A digest is present only with `spec.rollout`.'
                      type: string
                    item:
                      description: The item of `forEach` that the target was rendered for, such as `Deployment.apps shop/web`.
                        It starts with `*` for several items.
                      type: string
                    itemDigest:
                      description: A digest of that item, with which a rollout recognises its edits.
                      type: string
                    scope:
                      description: 'For a role, a binding or a Secret of a GlobalTenantResource: the `spec.scope` with which
                        it was rendered.'
                      type: string
                    sharers:
                      description: 'For a role, a binding or a Secret that several namespaces, Tenants or items render: up
                        to 100 entries of the form `TENANT/NAMESPACE/ITEM`. An item appears as a digest, or as `*` if the
                        items are too many.'
                      type: string
                    exclusive:
                      description: 'For an adopted and protected target: digests of the applied fields that no other client
                        had. Copyhold changes these fields without `force`, even if a client has applied the same value since.'
                      type: string
                    basis:
                      description: 'Present if sources decide whether the target is rendered: `shared`, or a digest of the
                        inputs outside its namespace.'
                      type: string
                    generated:
                      description: True for a Secret or ConfigMap with a condition. It counts as data, because it may have
                        generated values.
                      type: boolean
                    delayed:
                      description: True if a change of the target waits for a condition on `now`.
                      type: boolean
                    selected:
                      description: True if the name comes from a source selector or an item of `forEach`. Such a target is
                        not shared.
                      type: boolean
                    restart:
                      description: 'With `policy.restart`: a digest of the applied data, and the state of an unfinished restart.'
                      type: string
                    stamp:
                      description: 'For a generated Secret: the last request of `copyhold rotate` that it has received, and
                        where its previous version is.'
                      type: string
                    original:
                      description: 'True if the policy is `creation: TakeOver`, and there was no object to take over.'
                      type: boolean
                    note:
                      description: 'What a takeover has left: the content of other field managers, or a Helm release. Or the
                        tenants'' parents that have fields in a protected target.'
                      type: string
                    people:
                      description: Digests of the users and groups that the parent has applied to a binding.
                      type: string
                    payload:
                      description: A digest of the applied manifest.
                      type: string
                    baseline:
                      description: 'During a rollout: the `payload` before its start, to recognize a revert.'
                      type: string
                    fields:
                      description: A digest of the set of fields that this resource owns on the target.
                      type: string
                    seen:
                      description: 'The payload digest and resourceVersion at the last conflict. The apply is retried when
                        they or `force` change. For a removal that exceeds the delete budget: the digest that confirms it.
                        For a deleted target that waits for its wave: `Missing`. For a target that is kept since an upgrade:
                        the generation of the parent.'
                      type: string
                    change:
                      description: Present while a new manifest is not Ready, or while a target that is no longer rendered
                        is kept.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        number:
                          description: Later changes have higher numbers.
                          type: integer
                          format: int64
                    status:
                      description: The state of the target.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        type:
                          description: Always `Ready`.
                          type: string
                          default: Ready
                        status:
                          description: '`True`, `False` or `Unknown`.'
                          type: string
                        reason:
                          description: A machine-readable reason for the state.
                          type: string
                        check:
                          description: 'With the reason `PruneBlocked`, what needs the confirmation: `Deletion` or `Recreation`.
                            Absent for the delete budget.'
                          type: string
                        message:
                          description: A human-readable description of the state. Long messages are truncated.
                          type: string
                        verb:
                          description: 'The last decision: Create, Adopt, Apply, Skip, Conflict, Remove, Release or Orphan.'
                          type: string
                        created:
                          description: True if this resource, or another one that shares the target, created it. False if
                            the target was adopted.
                          type: boolean
                        clusterScoped:
                          description: True when the target has no namespace.
                          type: boolean
                        lastApply:
                          description: When the target was last written. Absent if it was never written.
                          type: string
                          format: date-time
                        pending:
                          description: True if a write may have been sent and its result is unknown. Copyhold resolves this
                            from the target's managedFields.
                          type: boolean
                        gone:
                          description: When the removed target was first seen absent. Copyhold reads it once more before it
                            drops this entry.
                          type: string
                          format: date-time
                        policy:
                          description: The policy of the last successful reconcile.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            creation:
                              description: '`Owner`, `Merge` or `TakeOver`.'
                              type: string
                            protect:
                              description: Whether the target is protected.
                              type: boolean
                            force:
                              description: Whether fields owned by other field managers are taken over.
                              type: boolean
                            deletion:
                              description: '`Remove` or `Orphan`.'
                              type: string
                            rollout:
                              description: '`Immediate` if the target does not wait for waves.'
                              type: string
                            confirmDeletion:
                              description: True if the group asks for a confirmation of each deletion.
                              type: boolean
                            disposable:
                              description: True if the target is deleted without a confirmation, even if it is data.
                              type: boolean
                        account:
                          description: The ServiceAccount that was last used for the target, as `namespace/name`.
                          type: string
              records:
                description: Where the inventory is stored when there are too many targets for the status.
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
              summary:
                description: The message of the Ready condition, shortened for `kubectl get`. A cordoned parent may show its
                  drift instead.
                type: string
              failures:
                description: The first causes in the messages of the conditions `Ready` and `PruneBlocked`, in parts.
                type: array
                items:
                  description: One failure, or one wait for a confirmation.
                  type: object
                  required:
                  - what
                  properties:
                    what:
                      description: What has failed.
                      type: string
                    reason:
                      description: The reason of the target or the problem.
                      type: string
                    cause:
                      description: Why it has failed. If several targets have the same cause, the text is that of the first.
                      type: string
                    remedy:
                      description: What to do. It is absent if Copyhold has no advice, or if `cause` contains it.
                      type: string
              pruned:
                description: The removals of the last hour. They count against the delete budget, which blocks unexpectedly
                  large removals.
                type: array
                items:
                  description: Removals that count against the delete budget.
                  type: object
                  required:
                  - at
                  - count
                  properties:
                    at:
                      description: The time of the removal, in seconds since the Unix epoch.
                      type: integer
                      format: int64
                    count:
                      description: The number of targets that were removed, without those that followed an object in their
                        own namespace.
                      type: integer
                      format: int64
                    data:
                      description: The number of deleted targets that may have contained data.
                      type: integer
                      format: int64
              expiredConfirmation:
                description: The value of the annotation `copyhold.dev/confirm-prune` that has been used. It cannot confirm
                  further removals.
                type: string
              lastHandledReconcileAt:
                description: The value of the annotation `copyhold.dev/reconcile-requested-at` for which a reconcile is complete,
                  or the digest of a value with over 128 characters. Empty before the first request.
                type: string
              appliedSpec:
                description: A digest of the spec, if it has been Ready or has had `ItemsNotReady=True`. A cordoned resource
                  is Ready only with this spec.
                type: string
              orphanGroups:
                description: 'A digest of the groups with `deletion: Orphan`, once the inventory has that policy for all their
                  targets.'
                type: string
              orphans:
                description: Digests of the last 1000 objects that this resource has created and orphaned. It takes an unchanged
                  one back.
                type: array
                items:
                  type: string
              heirs:
                description: The UIDs of the other resources that are expected to take over targets with the reason `HandoverPending`.
                type: array
                items:
                  type: string
              renderFailures:
                description: The namespaces or Tenants that failed to render, by cause. It lists up to 20 causes and 1000
                  names.
                type: array
                items:
                  description: One cause of a failure to render.
                  type: object
                  required:
                  - message
                  properties:
                    message:
                      description: The cause.
                      type: string
                    units:
                      description: The namespaces, or with scope `Tenant` the Tenants. Absent with scope `None`, and for the
                        failures that are not listed.
                      type: array
                      items:
                        type: string
                    failedItems:
                      description: The items of `forEach` that have this failure. The other items of these namespaces are
                        applied and pruned.
                      type: array
                      items:
                        type: string
              rotations:
                description: The running requests of `copyhold rotate`, and the last ten that have ended. The newest is last.
                type: array
                items:
                  description: One request of `copyhold rotate`.
                  type: object
                  properties:
                    request:
                      description: 'The value of the annotation `copyhold.dev/rotate`: the UID of this object, a number, the
                        action and the Secret.'
                      type: string
                    phase:
                      description: '`Running`, `Complete`, or `Replaced` by a later request for the same Secrets.'
                      type: string
                    changed:
                      description: The number of Secrets whose data a complete request has changed.
                      type: integer
                      format: int64
              rollout:
                description: The progress of the latest rollout, if `spec.rollout` is set. With scope `Tenant`, it counts
                  and lists Tenants.
                type: object
                x-kubernetes-preserve-unknown-fields: true
                properties:
                  phase:
                    description: '`Progressing`, `Halted` or `Complete`.'
                    type: string
                  updated:
                    description: The number of namespaces that have received the change successfully, or that do not need
                      it.
                    type: integer
                    format: int64
                  total:
                    description: The number of namespaces that a group is rendered for.
                    type: integer
                    format: int64
                  failed:
                    description: The number of namespaces in which the change has failed.
                    type: integer
                    format: int64
                  summary:
                    description: '`updated/total`, for `kubectl get`.'
                    type: string
                  wave:
                    description: The number of the current wave, from 1.
                    type: integer
                    format: int64
                  waves:
                    description: The expected number of waves.
                    type: integer
                    format: int64
                  stage:
                    description: 'The stage of the current wave: its name, or `canary`. Absent for the namespaces that no
                      stage selects.'
                    type: string
                  nextStage:
                    description: The stage of the next wave, or the earlier stage whose promotion that wave needs.
                    type: string
                  waitingFor:
                    description: 'What a progressing rollout waits for: `Health`, `Interval`, `Status` (one that is newer
                      than the apply, or a restart), `Promotion`, or `Resume` after a pause.'
                    type: string
                  promotion:
                    description: The value for the annotation `copyhold.dev/promote-rollout` that starts the waiting stage
                      or ends the interval.
                    type: string
                  fullPromotion:
                    description: The value for that annotation that applies the change in all waiting namespaces at once.
                    type: string
                  earlier:
                    description: The namespaces of the earlier waves.
                    type: array
                    items:
                      type: string
                  current:
                    description: The namespaces of the current wave.
                    type: array
                    items:
                      type: string
                  pending:
                    description: The namespaces that wait for their wave.
                    type: array
                    items:
                      type: string
                  failures:
                    description: The namespaces in which the change has failed.
                    type: array
                    items:
                      type: string
                  accepted:
                    description: The failed namespaces that do not count against `maxFailures`, because the rollout was resumed.
                    type: array
                    items:
                      type: string
                  appliedAt:
                    description: When the current wave was applied.
                    type: string
                    format: date-time
                  healthySince:
                    description: When the current wave became healthy. `interval` counts from this time.
                    type: string
                    format: date-time
                  history:
                    description: The last five changes. The newest is last.
                    type: array
                    items:
                      description: One change that was rolled out.
                      type: object
                      properties:
                        change:
                          description: The ID of the change.
                          type: string
                        generation:
                          description: The generation of the parent when the change arrived.
                          type: integer
                          format: int64
                        cause:
                          description: Whether the spec was edited, and which sources have changed.
                          type: string
                        startedAt:
                          description: When the change arrived.
                          type: string
                          format: date-time
                        endedAt:
                          description: When the rollout was completed, or the next change arrived.
                          type: string
                          format: date-time
                        result:
                          description: The last `phase`, or `Replaced` if the next change arrived while this one was progressing.
                          type: string
                        updated:
                          description: The number of namespaces that received the change successfully, or that did not need
                            it.
                          type: integer
                          format: int64
                        failed:
                          description: The number of namespaces that had failed.
                          type: integer
                          format: int64
                        total:
                          description: The number of all namespaces.
                          type: integer
                          format: int64
                  resumed:
                    description: The value of the annotation `copyhold.dev/resume-rollout` that has been handled.
                    type: string
                  promoted:
                    description: The value of the annotation `copyhold.dev/promote-rollout` that has been handled.
                    type: string
                  promotedStages:
                    description: 'The stages with `promotion: Manual` that may start. `*` stands for a full promotion.'
                    type: array
                    items:
                      type: string
                  internal:
                    description: Copyhold's bookkeeping. Its format may change with each release.
                    type: object
                    x-kubernetes-map-type: atomic
                    x-kubernetes-preserve-unknown-fields: true
            default:
              observedGeneration: -1
    subresources:
      status: {}
