apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: resourcepermits.copyhold.dev
spec:
  group: copyhold.dev
  names:
    kind: ResourcePermit
    listKind: ResourcePermitList
    plural: resourcepermits
    singular: resourcepermit
    shortNames:
    - rp
    - permit
    categories:
    - copyhold
  scope: Namespaced
  versions:
  - name: v1alpha1
    served: true
    storage: true
    additionalPrinterColumns:
    - name: Template
      type: string
      jsonPath: .spec.template.name
    - name: Requester
      type: string
      jsonPath: .spec.requester.name
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Until
      type: string
      jsonPath: .status.active['ended','until']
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
        description: Requests temporary access, and records how it was granted and revoked.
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
            description: 'The requested access. It is immutable: create another permit to change it.'
            type: object
            required:
            - template
            properties:
              template:
                description: The template that defines what the permit grants.
                type: object
                required:
                - kind
                - name
                properties:
                  kind:
                    description: ResourcePermitTemplate or GlobalResourcePermitTemplate.
                    type: string
                    enum:
                    - ResourcePermitTemplate
                    - GlobalResourcePermitTemplate
                  name:
                    description: The name of the template.
                    type: string
                    pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                    maxLength: 253
              params:
                description: Values for the parameters that the template's `paramSchema` defines.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              requester:
                description: The user who requested the permit. The admission webhook sets this field and overwrites any submitted
                  value.
                type: object
                required:
                - name
                - type
                x-kubernetes-preserve-unknown-fields: true
                properties:
                  name:
                    description: The user name.
                    type: string
                  type:
                    description: '`User`, `ServiceAccount`, or `System` for the Copyhold controller.'
                    type: string
                    enum:
                    - User
                    - ServiceAccount
                    - System
                  uid:
                    description: The UID of the user, if the authenticator provides one.
                    type: string
                  groups:
                    description: The groups of the user.
                    type: array
                    items:
                      type: string
                  sharedUid:
                    description: True if other users have the same UID, as the sessions of one IAM role do. Set only with
                      `--platform eks`.
                    type: boolean
                  person:
                    description: The name of the IAM user, or the session name in a trusted IAM role. Set only with `--platform
                      eks`.
                    type: string
                  seal:
                    description: A signature that proves that Copyhold's admission webhook set the requester.
                    type: object
                    required:
                    - key
                    - signature
                    properties:
                      key:
                        description: The ID of the signing key.
                        type: string
                      signature:
                        description: The base64-encoded Ed25519 signature.
                        type: string
                      time:
                        description: When the request was signed. A permit that is created much later is a restored copy,
                          and grants nothing.
                        type: string
                        format: date-time
                      restored:
                        description: Whether the permit arrived with the signature of an earlier permit. It then grants nothing.
                        type: boolean
                      external:
                        description: Whether an authorizer other than RBAC allowed the request because of extra attributes
                          of the login. A permit does not store them, so Copyhold cannot check the requester again when the
                          permit starts.
                        type: boolean
              reason:
                description: The justification for the request, shown to reviewers.
                type: string
                maxLength: 4096
              duration:
                description: The requested duration of the access. Defaults to the template's default duration.
                type: string
                pattern: ^(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h|d|w))+)$
                maxLength: 32
              startTime:
                description: The earliest time at which access starts (RFC 3339). If omitted, access starts as soon as the
                  permit is approved.
                type: string
                format: date-time
              extends:
                description: The name of an Active permit to extend. It must have the same requester, template and parameters.
                  The access continues without a gap.
                type: string
                pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                maxLength: 253
          status:
            description: The phase of the permit, the access that it grants, and its audit trail.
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
              phase:
                description: The current phase. To request a transition, write this field through the `status` subresource.
                type: string
                enum:
                - Created
                - Requested
                - Pending
                - Denied
                - Approved
                - Active
                - Failed
                - Retrying
                - Expired
              request:
                description: 'The snapshot: the rendered request that is reviewed, applied and revoked.'
                type: object
                required:
                - template
                - impersonation
                - approvals
                - resources
                - digest
                x-kubernetes-preserve-unknown-fields: true
                properties:
                  template:
                    description: The template that the permit was rendered from.
                    type: object
                    required:
                    - kind
                    - name
                    - uid
                    - generation
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      kind:
                        description: ResourcePermitTemplate or GlobalResourcePermitTemplate.
                        type: string
                      name:
                        description: The name of the template.
                        type: string
                      uid:
                        description: The UID of the template.
                        type: string
                      generation:
                        description: The generation of the template.
                        type: integer
                        format: int64
                  impersonation:
                    description: The ServiceAccount that Copyhold impersonates.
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
                  approvals:
                    description: The approval rules, copied from the template.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  duration:
                    description: How long the permit will be active. If absent, it is active until a user ends it.
                    type: string
                  maxDuration:
                    description: The maximum duration of the permit.
                    type: string
                  keepFor:
                    description: How long the permit is kept for auditing after it ends.
                    type: string
                  startTime:
                    description: The earliest time at which the permit is activated.
                    type: string
                    format: date-time
                  extends:
                    description: The name of the permit whose access this one continues. `startTime` is the end of that permit.
                    type: string
                  firstUid:
                    description: For a follow-up, the UID of the first of the extended permits. Only these permits and their
                      follow-ups share objects.
                    type: string
                  requestName:
                    description: For a follow-up, the value of `request.name` in the template.
                    type: string
                  replaces:
                    description: The objects with data that the follow-up does not continue. It fails, and the extended permit
                      deletes them at its end.
                    type: array
                    items:
                      type: string
                  resources:
                    description: The rendered groups that will be applied.
                    type: array
                    items:
                      description: A rendered group of the template.
                      type: object
                      required:
                      - name
                      - policy
                      - targets
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        name:
                          description: The name of the group.
                          type: string
                        policy:
                          description: The policy of the group, including its condition.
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
                            condition:
                              description: The CEL expression that must be true for a target to be written.
                              type: string
                        targets:
                          description: The complete manifests that will be applied. Secret values are replaced by keyed digests.
                          type: array
                          items:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                  secret:
                    description: The name of the Secret, in the controller's namespace, that stores the unmasked Secret values.
                    type: string
                  digest:
                    description: SHA-256 of this snapshot, its grants and the roles behind them. An approval is valid only
                      for this digest.
                    type: string
              preview:
                description: The result of the server-side dry run for each target.
                type: array
                items:
                  description: The result of the server-side dry run for one target.
                  type: object
                  required:
                  - kind
                  - name
                  - verb
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    group:
                      description: The API group of the target.
                      type: string
                    version:
                      description: The API version of the target.
                      type: string
                    kind:
                      description: The kind of the target.
                      type: string
                    namespace:
                      description: The namespace of the target.
                      type: string
                    name:
                      description: The name of the target.
                      type: string
                    verb:
                      description: 'The expected action: Create, Adopt, Patch, Skip, Conflict or Forbidden.'
                      type: string
                    paths:
                      description: The fields that would change.
                      type: array
                      items:
                        type: string
                    taken:
                      description: The fields that another field manager owns.
                      type: array
                      items:
                        type: string
                    overrides:
                      description: The fields that the permit would override, each with its old and its new value. The old
                        value is hidden unless the requester may get the object.
                      type: array
                      items:
                        type: string
                    blocks:
                      description: The Helm release or the other tools that fail on this object while the permit is active.
                      type: array
                      items:
                        type: string
                    message:
                      description: Why the target cannot be applied, if it cannot.
                      type: string
              grants:
                description: The permissions that the snapshot grants, by subject.
                type: array
                items:
                  description: Permissions that the snapshot grants to a subject.
                  type: object
                  required:
                  - subject
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    subject:
                      description: The subject, such as `User/alice`, `Group/sre` or `ServiceAccount/ns/name`. `*` if it cannot
                        be determined.
                      type: string
                    namespace:
                      description: The namespace in which the permissions apply. If absent, they apply cluster-wide.
                      type: string
                    verbs:
                      description: The verbs of the rule.
                      type: array
                      items:
                        type: string
                    apiGroups:
                      description: The API groups of the rule.
                      type: array
                      items:
                        type: string
                    resources:
                      description: The resources of the rule.
                      type: array
                      items:
                        type: string
                    resourceNames:
                      description: The object names that the rule is limited to.
                      type: array
                      items:
                        type: string
                    nonResourceURLs:
                      description: The non-resource URLs of the rule.
                      type: array
                      items:
                        type: string
                    via:
                      description: The object that grants the permissions.
                      type: string
                    unresolved:
                      description: Why the permissions could not be determined. An unresolved grant counts as granting all
                        permissions.
                      type: string
              roles:
                description: The roles that the grants are derived from.
                type: array
                items:
                  description: A role that the grants are derived from, as it was when Copyhold read it.
                  type: object
                  required:
                  - kind
                  - name
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    kind:
                      description: Role or ClusterRole.
                      type: string
                    namespace:
                      description: The namespace of a Role.
                      type: string
                    name:
                      description: The name of the role.
                      type: string
                    uid:
                      description: The UID of the role. Absent if the role does not exist or is part of the snapshot.
                      type: string
                    rulesDigest:
                      description: A digest of the role's rules.
                      type: string
              review:
                description: The state of the review.
                type: object
                required:
                - verdict
                x-kubernetes-preserve-unknown-fields: true
                properties:
                  verdict:
                    description: '`Pending`, `Approved` or `Denied`.'
                    type: string
                  reviewer:
                    description: The reviewer who made the decision.
                    type: object
                    required:
                    - name
                    - type
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      name:
                        description: The user name.
                        type: string
                      type:
                        description: '`User`, `ServiceAccount`, or `System` for the Copyhold controller.'
                        type: string
                        enum:
                        - User
                        - ServiceAccount
                        - System
                      uid:
                        description: The UID of the user, if the authenticator provides one.
                        type: string
                      groups:
                        description: The groups of the user.
                        type: array
                        items:
                          type: string
                      sharedUid:
                        description: True if other users have the same UID, as the sessions of one IAM role do. Set only with
                          `--platform eks`.
                        type: boolean
                      person:
                        description: The name of the IAM user, or the session name in a trusted IAM role. Set only with `--platform
                          eks`.
                        type: string
                  message:
                    description: The reviewer's comment.
                    type: string
                  digest:
                    description: The snapshot digest that the reviewer specified.
                    type: string
                  approvals:
                    description: The approvals so far. The permit becomes Approved when it has the required number.
                    type: array
                    items:
                      description: One reviewer's approval.
                      type: object
                      required:
                      - reviewer
                      - time
                      - digest
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        reviewer:
                          description: The reviewer who approved.
                          type: object
                          required:
                          - name
                          - type
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            name:
                              description: The user name.
                              type: string
                            type:
                              description: '`User`, `ServiceAccount`, or `System` for the Copyhold controller.'
                              type: string
                              enum:
                              - User
                              - ServiceAccount
                              - System
                            uid:
                              description: The UID of the user, if the authenticator provides one.
                              type: string
                            groups:
                              description: The groups of the user.
                              type: array
                              items:
                                type: string
                            sharedUid:
                              description: True if other users have the same UID, as the sessions of one IAM role do. Set
                                only with `--platform eks`.
                              type: boolean
                            person:
                              description: The name of the IAM user, or the session name in a trusted IAM role. Set only with
                                `--platform eks`.
                              type: string
                        time:
                          description: The time of the approval.
                          type: string
                          format: date-time
                        digest:
                          description: The digest of the approved snapshot.
                          type: string
                        message:
                          description: The reviewer's comment.
                          type: string
                  required:
                    description: 'The required number of approvals, if it differs from the snapshot''s: the template was changed,
                      or `autoIf` approved.'
                    type: integer
                    format: int64
                  templateDigest:
                    description: SHA-256 of the template's `resources` and `approvals` at the request. A change before the
                      approval ends the permit.
                    type: string
              failure:
                description: Why the permit failed.
                type: object
                required:
                - stage
                - retryPhase
                - reason
                - message
                x-kubernetes-preserve-unknown-fields: true
                properties:
                  stage:
                    description: '`Preflight` (the server-side dry run before the review) or `Activation`.'
                    type: string
                    enum:
                    - Preflight
                    - Activation
                  retryPhase:
                    description: 'The phase that a successful retry leads to: Requested or Approved.'
                    type: string
                    enum:
                    - Created
                    - Requested
                    - Pending
                    - Denied
                    - Approved
                    - Active
                    - Failed
                    - Retrying
                    - Expired
                  reason:
                    description: A machine-readable reason for the failure.
                    type: string
                  message:
                    description: A human-readable description of the failure.
                    type: string
              active:
                description: The period during which access is granted.
                type: object
                required:
                - from
                x-kubernetes-preserve-unknown-fields: true
                properties:
                  from:
                    description: The time at which access starts.
                    type: string
                    format: date-time
                  until:
                    description: The planned end of the access. If absent, access lasts until a user ends the permit.
                    type: string
                    format: date-time
                  ended:
                    description: The real end of the access, as in the audit trail. It is set after the revocation.
                    type: string
                    format: date-time
                  firstFrom:
                    description: For a follow-up, the time at which the first of the extended permits started.
                    type: string
                    format: date-time
                  extendedUid:
                    description: For a follow-up, the UID of the extended permit. If that permit is ended early, this one
                      ends too.
                    type: string
                  addedGrants:
                    description: The permissions that the permit has gained while it was Active, because a role was changed.
                      They were not approved.
                    type: array
                    items:
                      description: Permissions that the snapshot grants to a subject.
                      type: object
                      required:
                      - subject
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        subject:
                          description: The subject, such as `User/alice`, `Group/sre` or `ServiceAccount/ns/name`. `*` if
                            it cannot be determined.
                          type: string
                        namespace:
                          description: The namespace in which the permissions apply. If absent, they apply cluster-wide.
                          type: string
                        verbs:
                          description: The verbs of the rule.
                          type: array
                          items:
                            type: string
                        apiGroups:
                          description: The API groups of the rule.
                          type: array
                          items:
                            type: string
                        resources:
                          description: The resources of the rule.
                          type: array
                          items:
                            type: string
                        resourceNames:
                          description: The object names that the rule is limited to.
                          type: array
                          items:
                            type: string
                        nonResourceURLs:
                          description: The non-resource URLs of the rule.
                          type: array
                          items:
                            type: string
                        via:
                          description: The object that grants the permissions.
                          type: string
                        unresolved:
                          description: Why the permissions could not be determined. An unresolved grant counts as granting
                            all permissions.
                          type: string
                  remains:
                    description: The objects that may continue the access, as found after the revocation. Absent if Copyhold
                      has not searched.
                    type: object
                    required:
                    - count
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      count:
                        description: The number of objects that were found.
                        type: integer
                        format: int64
                      objects:
                        description: The first 50 objects. Copyhold deletes none of them.
                        type: array
                        items:
                          description: An object that can grant access, and was written during the permit. Copyhold does not
                            know by which user.
                          type: object
                          required:
                          - kind
                          - name
                          - change
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            kind:
                              description: The kind of the object.
                              type: string
                            namespace:
                              description: The namespace of the object.
                              type: string
                            name:
                              description: The name of the object.
                              type: string
                            change:
                              description: '`Created` or `Changed`.'
                              type: string
                      unchecked:
                        description: The first 50 lists that failed, each with its cause. If there are any, the search is
                          incomplete.
                        type: array
                        items:
                          type: string
                      retry:
                        description: Present until the search is complete, or Copyhold stops repeating it.
                        type: object
                        required:
                        - since
                        - next
                        - lists
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          since:
                            description: The time of the first search after the revocation. Objects that were created later
                              do not count.
                            type: string
                            format: date-time
                          next:
                            description: The time of the next attempt.
                            type: string
                            format: date-time
                          lists:
                            description: The lists that are repeated.
                            type: array
                            items:
                              type: string
              keepUntil:
                description: The time until which the ended permit is kept for auditing.
                type: string
                format: date-time
              transitions:
                description: 'The audit trail: the signed transitions of the permit, oldest first.'
                type: array
                items:
                  description: An entry in the permit's audit trail. Each entry is signed and includes the hash of the previous
                    entry.
                  type: object
                  required:
                  - index
                  - type
                  - timestamp
                  - actor
                  - reason
                  - hash
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    index:
                      description: The position of the entry, starting at 0.
                      type: integer
                      format: int64
                    type:
                      description: The phase of the permit after the transition.
                      type: string
                      enum:
                      - Created
                      - Requested
                      - Pending
                      - Denied
                      - Approved
                      - Active
                      - Failed
                      - Retrying
                      - Expired
                    timestamp:
                      description: The time of the transition, by the API server's clock.
                      type: string
                      format: date-time
                    actor:
                      description: The user or controller that made the transition.
                      type: object
                      required:
                      - name
                      - type
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        name:
                          description: The user name.
                          type: string
                        type:
                          description: '`User`, `ServiceAccount`, or `System` for the Copyhold controller.'
                          type: string
                          enum:
                          - User
                          - ServiceAccount
                          - System
                        uid:
                          description: The UID of the user, if the authenticator provides one.
                          type: string
                        groups:
                          description: The groups of the user.
                          type: array
                          items:
                            type: string
                        sharedUid:
                          description: True if other users have the same UID, as the sessions of one IAM role do. Set only
                            with `--platform eks`.
                          type: boolean
                        person:
                          description: The name of the IAM user, or the session name in a trusted IAM role. Set only with
                            `--platform eks`.
                          type: string
                    reason:
                      description: A machine-readable reason for the transition.
                      type: string
                    message:
                      description: A human-readable description of the transition.
                      type: string
                    until:
                      description: When the access granted by this transition ends. Absent if it grants no access, or access
                        without a time limit.
                      type: string
                      format: date-time
                    digest:
                      description: The digest of the snapshot at the time of the transition.
                      type: string
                    previous:
                      description: The hash of the previous entry.
                      type: string
                    hash:
                      description: SHA-256 of the permit's UID and all fields of this entry except `hash`, `key`, `signature`
                        and `eventTime`.
                      type: string
                    key:
                      description: The ID of the signing key.
                      type: string
                    signature:
                      description: The base64-encoded Ed25519 signature of the hash.
                      type: string
                    eventTime:
                      description: When the transition was reported as an Event. The hash does not cover this field.
                      type: string
                      format: date-time
              notifyFrom:
                description: The index of the first transition that is not yet queued for the notification receivers. Absent
                  if all are queued.
                type: integer
                format: int64
            default:
              observedGeneration: -1
    selectableFields:
    - jsonPath: .status.phase
    - jsonPath: .spec.requester.name
    - jsonPath: .spec.template.name
    subresources:
      status: {}
