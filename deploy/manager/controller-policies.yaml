# A webhook receives the objects that it matches, and a mutating one can change them. This policy keeps the controller from
# pointing its webhooks at Secrets or RBAC objects. The controller cannot change the policy.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: copyhold-controller-webhooks
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [admissionregistration.k8s.io]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE]
      resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
  matchConditions:
  - name: by-the-controller
    expression: request.userInfo.username == 'system:serviceaccount:copyhold-system:copyhold'
  validations:
  # The webhook for strict v2 Templates has to match all kinds. It is a validating webhook.
  # So are the webhooks for garbage collection, which receive only the deletions of the garbage collector.
  - expression: >-
      object.metadata.name == 'copyhold-stakater-v2' || object.?webhooks.orValue([]).all(w, w.?rules.orValue([]).all(r,
      r.apiGroups.all(g, g in ['copyhold.dev', 'templates.stakater.com', 'tenantoperator.stakater.com'])))
      || object.metadata.name.endsWith('-collection') && object.webhooks.all(w, w.rules.all(r, r.operations == ['DELETE'])
      && w.?matchConditions.orValue([]).exists(c, c.expression == "request.userInfo.username in
      ['system:serviceaccount:kube-system:generic-garbage-collector', 'system:kube-controller-manager']"))
    message: the webhooks of the Copyhold controller may match only the kinds that it serves
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: copyhold-controller-webhooks
spec:
  policyName: copyhold-controller-webhooks
  validationActions: [Deny]
---
# The controller ends an exception on these kinds if its runner no longer can. This policy confines that permission to targets,
# which a ServiceAccount that the controller may impersonate has written anyway. The controller cannot change the policy.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: copyhold-controller-targets
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [configmaps, limitranges, namespaces, persistentvolumeclaims, resourcequotas, serviceaccounts, services]
    - apiGroups: [apps]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [daemonsets, deployments, statefulsets]
    - apiGroups: [autoscaling]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [horizontalpodautoscalers]
    - apiGroups: [batch]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [cronjobs]
    - apiGroups: [batch]
      apiVersions: ["*"]
      operations: [UPDATE, DELETE]
      resources: [jobs]
    - apiGroups: [networking.k8s.io]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [ingresses]
    - apiGroups: [networking.k8s.io]
      apiVersions: ["*"]
      operations: [UPDATE, DELETE]
      resources: [networkpolicies]
    - apiGroups: [policy]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [poddisruptionbudgets]
    - apiGroups: [scheduling.k8s.io]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [priorityclasses]
  matchConditions:
  - name: by-the-controller
    expression: request.userInfo.username == 'system:serviceaccount:copyhold-system:copyhold'
  - name: not-its-own-configmaps
    expression: >-
      !(request.resource.resource == 'configmaps' && request.namespace == 'copyhold-system'
      && request.name in ['copyhold-permit-keys', 'copyhold-settings'])
  validations:
  - expression: oldObject.metadata.?labels.orValue({}).exists(key, key.startsWith('parent.copyhold.dev/'))
    message: the Copyhold controller may change only the objects that a parent or a permit manages
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: copyhold-controller-targets
spec:
  policyName: copyhold-controller-targets
  validationActions: [Deny]
---
# The controller creates the timers of permits. This policy confines it to Jobs that can neither start nor adopt a Pod, also after
# an update: the completions of a NonIndexed Job are immutable. The controller cannot change the policy.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: copyhold-controller-timers
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [batch]
      apiVersions: ["*"]
      operations: [CREATE]
      resources: [jobs]
  matchConditions:
  - name: by-the-controller
    expression: request.userInfo.username == 'system:serviceaccount:copyhold-system:copyhold'
  validations:
  - expression: >-
      object.metadata.name.startsWith('copyhold-fail-safe-')
      && object.spec.?completions.orValue(1) == 0 && object.spec.?parallelism.orValue(1) == 0
      && object.spec.?completionMode.orValue('NonIndexed') == 'NonIndexed' && !object.spec.?suspend.orValue(false)
      && !object.spec.?manualSelector.orValue(false) && !has(object.spec.managedBy)
    message: the Copyhold controller may create only the timers of permits, which start no Pod
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: copyhold-controller-timers
spec:
  policyName: copyhold-controller-timers
  validationActions: [Deny]
---
# The controller removes people from a binding if the ServiceAccount of their parent or permit no longer can. With the verb bind,
# it could also add itself to any binding. This policy refuses that. The controller cannot change the policy.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: copyhold-controller-bindings
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [rbac.authorization.k8s.io]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE]
      resources: [rolebindings, clusterrolebindings]
  matchConditions:
  - name: by-the-controller
    expression: request.userInfo.username == 'system:serviceaccount:copyhold-system:copyhold'
  validations:
  - expression: oldObject != null && sets.contains(oldObject.?subjects.orValue([]), object.?subjects.orValue([]))
    message: the Copyhold controller may remove subjects from a binding, but add none
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: copyhold-controller-bindings
spec:
  policyName: copyhold-controller-bindings
  validationActions: [Deny]
