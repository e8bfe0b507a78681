apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: globalresourcepermittemplates.copyhold.dev
spec:
  group: copyhold.dev
  names:
    kind: GlobalResourcePermitTemplate
    listKind: GlobalResourcePermitTemplateList
    plural: globalresourcepermittemplates
    singular: globalresourcepermittemplate
    shortNames:
    - grpt
    categories:
    - copyhold
  scope: Cluster
  versions:
  - name: v1alpha1
    served: true
    storage: true
    additionalPrinterColumns:
    - name: Default
      type: string
      jsonPath: .spec.defaultDuration
    - name: Max
      type: string
      jsonPath: .spec.maxDuration
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].status
    - name: Status
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: Defines temporary access that ResourcePermits in the selected namespaces can request.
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
            description: The objects that a permit applies, its duration and its approval rules.
            type: object
            required:
            - resources
            properties:
              description:
                description: What the template is for. Requesters see it in `copyhold permit templates` and in the web console.
                type: string
                maxLength: 1024
              paramSchema:
                description: A structural JSON Schema for a permit's `params`. It may use `x-kubernetes-validations`. If omitted,
                  the template has no parameters.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              context:
                description: Existing objects that the templates of all groups can read. Each group can add its own context.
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
                        index:
                          description: Templates read the objects as the list `context.<index>`. The name must be unique in
                            the group, and can contain letters, digits and underscores.
                          type: string
                          pattern: ^[A-Za-z][A-Za-z0-9_]*$
                          maxLength: 63
                      x-kubernetes-validations:
                      - fieldPath: .selector
                        message: 'name and selector cannot both be set: remove one of them'
                        reason: FieldValueForbidden
                        rule: '!has(self.name) || !has(self.selector)'
                      - fieldPath: .index
                        message: 'must not be the name of a map method (clear, copy, fromkeys, get, items, keys, pop, popitem,
                          setdefault, update, values): choose another name'
                        reason: FieldValueInvalid
                        rule: '!(self.index in [''clear'', ''copy'', ''fromkeys'', ''get'', ''items'', ''keys'', ''pop'',
                          ''popitem'', ''setdefault'', ''update'', ''values''])'
                    maxItems: 32
                    x-kubernetes-list-map-keys:
                    - index
                    x-kubernetes-list-type: map
              defaultDuration:
                description: The duration of a permit that specifies none. Defaults to `maxDuration`.
                type: string
                pattern: ^(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h|d|w))+)$
                maxLength: 32
              maxDuration:
                description: The maximum duration of a permit. Defaults to one hour, or to a longer `defaultDuration`. With
                  `0s`, there is no limit, and a permit without a duration does not end.
                type: string
                pattern: ^(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h|d|w))+)$
                maxLength: 32
              keepFor:
                description: How long a permit is kept for auditing after it ends or is denied. Defaults to the controller's
                  `--permit-keep-for`. That is 90 days unless an administrator has changed it. With `0s`, it is deleted at
                  once.
                type: string
                pattern: ^(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h|d|w))+)$
                maxLength: 32
              failSafe:
                description: If true, Kubernetes deletes all targets of a permit 30 seconds after its end, even if Copyhold
                  does not run, and a permit fails without its timer. The targets must be namespaced, protected, and created
                  by the permit. By default, a timer deletes only the RoleBindings, and a permit starts even if the timer's
                  Job is refused.
                type: boolean
              approvals:
                description: Who may approve a permit, and under which conditions.
                type: object
                default: {}
                properties:
                  auto:
                    description: Approves permits without a reviewer. If `conditions` is set and none of them is true, the
                      permit cannot be created.
                    type: boolean
                    default: false
                  autoIf:
                    description: A CEL expression over `request`, `requester`, `grants` and `now`. If it is true, the permit
                      is approved without a reviewer. Otherwise it is reviewed.
                    type: string
                    pattern: \S
                    maxLength: 4096
                    minLength: 1
                  required:
                    description: How many different reviewers must approve.
                    type: integer
                    format: int64
                    default: 1
                    maximum: 20
                    minimum: 1
                  selfApproval:
                    description: With `Deny`, neither the requester nor a user to whom the permit grants access by name can
                      approve it.
                    type: string
                    enum:
                    - Deny
                    - Allow
                    default: Deny
                  deadline:
                    description: How long after its creation a permit may wait for approval before it expires.
                    type: string
                    pattern: ^(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h|d|w))+)$
                    maxLength: 32
                  maxStartDelay:
                    description: How long after its creation a permit may start. If omitted, the limit is 24 hours for an
                      automatic approval, and there is none for a reviewer. It does not limit the start time of a follow-up.
                    type: string
                    pattern: ^(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h|d|w))+)$
                    maxLength: 32
                  validFor:
                    description: How long an approval stays valid, counted from the approval or the start time, whichever
                      is later.
                    type: string
                    default: 24h
                    pattern: ^(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h|d|w))+)$
                    maxLength: 32
                  requireDigest:
                    description: Whether an approval must specify the digest of the snapshot. `copyhold permit approve` always
                      specifies it.
                    type: boolean
                    default: false
                  requireComment:
                    description: Whether each reviewer must add a comment to an approval, in `status.review.message`. A blank
                      comment counts as none.
                    type: boolean
                  requireReason:
                    description: Whether a permit must have a `spec.reason`. An empty or blank reason counts as none.
                    type: boolean
                  reasonPattern:
                    description: An RE2 expression that a part of `spec.reason` must match, such as `INC-[0-9]+`. It implies
                      `requireReason`.
                    type: string
                    maxLength: 512
                    minLength: 1
                  approvers:
                    description: The subjects that may approve. Defaults to every user who has the RBAC permission to review
                      the permit.
                    type: array
                    items:
                      description: A user, group or ServiceAccount that may approve permits.
                      type: object
                      required:
                      - kind
                      - name
                      properties:
                        kind:
                          description: The kind of the approver.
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
                    maxItems: 64
                    minItems: 1
                  conditions:
                    description: CEL expressions over `request`, `requester`, `reviewer`, `grants` and `now`. An approval
                      needs at least one to be true.
                    type: array
                    items:
                      type: string
                      pattern: \S
                      maxLength: 4096
                      minLength: 1
                    maxItems: 16
                    minItems: 1
                  conditionMessages:
                    description: One message for each of the `conditions`, in the same order. The requester or reviewer reads
                      them if none is true.
                    type: array
                    items:
                      type: string
                      pattern: \S
                      maxLength: 256
                      minLength: 1
                    maxItems: 16
                    minItems: 1
                x-kubernetes-validations:
                - fieldPath: .required
                  message: 'auto cannot be combined with more than one required approval: remove auto, or set required to
                    1'
                  reason: FieldValueForbidden
                  rule: '!has(self.auto) || !self.auto || !has(self.required) || self.required <= 1'
                - fieldPath: .autoIf
                  message: 'auto approves every request, so autoIf would have no effect: remove one of them'
                  reason: FieldValueForbidden
                  rule: '!has(self.auto) || !self.auto || !has(self.autoIf)'
                - fieldPath: .conditionMessages
                  message: 'conditionMessages needs one entry for each of the conditions, in the same order: add or remove
                    a message'
                  reason: FieldValueForbidden
                  rule: '!has(self.conditionMessages) || (has(self.conditions) && size(self.conditionMessages) == size(self.conditions))'
              resources:
                description: Groups of targets (the objects to apply). They are rendered once, before the approval, and only
                  that result is applied.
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
              impersonation:
                description: The ServiceAccount that Copyhold impersonates for all reads, dry runs and writes. You need the
                  permission to impersonate it. Defaults to the controller's `--default-service-account`.
                type: object
                required:
                - name
                properties:
                  name:
                    description: The name of the ServiceAccount.
                    type: string
                    pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                    maxLength: 253
                  namespace:
                    description: The namespace of the ServiceAccount. Every user who can run Pods there can use its permissions.
                      No Pod runs in the default namespace of this field.
                    type: string
                    default: copyhold-accounts
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    maxLength: 63
              namespaceSelectors:
                description: Permits may use the template in namespaces that match at least one of these selectors. Defaults
                  to all namespaces.
                type: array
                items:
                  description: Selects objects by label. All requirements must be met.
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
                maxItems: 32
                minItems: 1
            x-kubernetes-validations:
            - fieldPath: .resources
              message: 'a permit template cannot use namespacedItems: read the objects in context, and render them as targets'
              reason: FieldValueForbidden
              rule: self.resources.all(one, !has(one.namespacedItems))
            - fieldPath: .resources
              message: 'a permit template cannot use forEach: read the objects in context, and loop over them in a template'
              reason: FieldValueForbidden
              rule: self.resources.all(one, !has(one.forEach))
            - fieldPath: .resources
              message: 'a permit template cannot use confirmDeletion, because a revocation never waits: remove it, or set
                deletion: Orphan'
              reason: FieldValueForbidden
              rule: self.resources.all(one, !has(one.policy.confirmDeletion) || !one.policy.confirmDeletion)
            - fieldPath: .resources
              message: 'a permit template cannot use disposable, because a revocation never waits: remove it'
              reason: FieldValueForbidden
              rule: self.resources.all(one, !has(one.policy.disposable) || !one.policy.disposable)
            - fieldPath: .resources
              message: 'a permit template cannot use policy.restart, because the data of a permit never changes: remove it'
              reason: FieldValueForbidden
              rule: self.resources.all(one, !has(one.policy.restart) || !one.policy.restart)
            - fieldPath: .resources
              message: 'a permit template cannot use protection: Fields, recreate or mergeLists, nor wait or readyExpr: remove
                them'
              reason: FieldValueForbidden
              rule: self.resources.all(one, (!has(one.policy.protection) || one.policy.protection == 'Object') && (!has(one.policy.recreate)
                || !one.policy.recreate) && !has(one.policy.mergeLists) && (!has(one.policy.wait) || !one.policy.wait) &&
                !has(one.policy.readyExpr))
            - fieldPath: .resources
              message: 'a permit template cannot use policy.rollout: Immediate, because a permit has no waves: remove it'
              reason: FieldValueForbidden
              rule: self.resources.all(one, !has(one.policy.rollout) || one.policy.rollout == 'Waves')
            - fieldPath: .resources
              message: 'a permit template cannot use creation: TakeOver, because the end of a permit would delete the object:
                use Merge'
              reason: FieldValueForbidden
              rule: self.resources.all(one, !has(one.policy.creation) || one.policy.creation != 'TakeOver')
            - fieldPath: .resources
              message: 'a permit template cannot use namespaceSelector in a group, because a permit is rendered once: remove
                it'
              reason: FieldValueForbidden
              rule: self.resources.all(one, !has(one.namespaceSelector))
            - fieldPath: .resources
              message: 'a permit template cannot use namespaceNames in a group, because a permit is rendered once: remove
                it'
              reason: FieldValueForbidden
              rule: self.resources.all(one, !has(one.namespaceNames))
            - fieldPath: .resources
              message: 'a permit template cannot use engine: gotemplate, because a requester''s parameters could inject YAML:
                use Jinja2'
              reason: FieldValueForbidden
              rule: self.resources.all(one, !has(one.engine) || one.engine != 'gotemplate')
          status:
            description: Whether the template is ready, and in which namespaces it can be used.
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
                description: The number of targets.
                type: integer
                format: int64
              namespaces:
                description: Sorted names of the namespaces where permits may use the template, or `*` for all. Empty while
                  it is not Ready.
                type: array
                items:
                  type: string
                x-kubernetes-list-type: set
            default:
              observedGeneration: -1
    subresources:
      status: {}
