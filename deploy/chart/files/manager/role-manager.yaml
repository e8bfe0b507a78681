# The controller's own permissions. They do not include writing targets: for that, the controller impersonates the
# ServiceAccount of each parent.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-manager
rules:
# The verbs update and patch are needed to add and remove the finalizer.
- apiGroups: [copyhold.dev]
  resources: [tenants, tenantresources, globaltenantresources, resourcepermittemplates, globalresourcepermittemplates, resourcepermits]
  verbs: [get, list, watch, update, patch]
# A permit is deleted when its retention ends.
- apiGroups: [copyhold.dev]
  resources: [resourcepermits]
  verbs: [delete]
- apiGroups: [copyhold.dev]
  resources:
  - tenants/status
  - tenantresources/status
  - globaltenantresources/status
  - resourcepermittemplates/status
  - globalresourcepermittemplates/status
  - resourcepermits/status
  verbs: [get, update, patch]
# Needed on clusters with the admission plugin OwnerReferencesPermissionEnforcement.
- apiGroups: [copyhold.dev]
  resources:
  - tenants/finalizers
  - tenantresources/finalizers
  - globaltenantresources/finalizers
  - resourcepermittemplates/finalizers
  - globalresourcepermittemplates/finalizers
  - resourcepermits/finalizers
  verbs: [update]
- apiGroups: [copyhold.dev]
  resources: [targetrecords, targetrecords/status, targetrecords/finalizers]
  verbs: ["*"]
# The permits of a deleted namespace are kept as PermitRecords.
- apiGroups: [copyhold.dev]
  resources: [permitrecords]
  verbs: [list, create, delete]
# Reading Template Operator's instances, even if another process serves them. Otherwise their targets would look
# abandoned.
- apiGroups: [templates.stakater.com, tenantoperator.stakater.com, templates.v2.stakater.com]
  resources: [templateinstances, clustertemplateinstances, templategroupinstances]
  verbs: [get, list, watch]
# A hand-over from Capsule reads which objects the replication has created.
- apiGroups: [capsule.clastix.io]
  resources: [globaltenantresources, tenantresources]
  verbs: [get]
# `records` is not a real resource. An admission policy requires this permission for writing a status or a TargetRecord.
- apiGroups: [copyhold.dev]
  resources: [records]
  verbs: [update]
# Impersonating the ServiceAccounts of parents. The extra contains the parent's UID, and proves to admission that a
# request comes from the controller. impersonation.yaml says which ServiceAccounts it may impersonate.
- apiGroups: [""]
  resources: [serviceaccounts]
  verbs: [get]
- apiGroups: [authentication.k8s.io]
  resources: [userextras/copyhold.dev/parent]
  verbs: [impersonate]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create, patch]
# The controller writes its own admission policies and webhooks, and no others. It creates them with server-side apply,
# which is authorized by name.
- apiGroups: [admissionregistration.k8s.io]
  resources:
  - mutatingwebhookconfigurations
  - validatingadmissionpolicies
  - validatingadmissionpolicybindings
  - validatingwebhookconfigurations
  verbs: [list, watch]
- apiGroups: [admissionregistration.k8s.io]
  resources: [validatingadmissionpolicies, validatingadmissionpolicybindings]
  resourceNames:
  - copyhold-accounts
  - copyhold-accounts-namespace
  - copyhold-origin
  - copyhold-orphaning
  - copyhold-permit-accounts
  - copyhold-permit-deletion
  - copyhold-permits
  - copyhold-protection
  - copyhold-records
  - copyhold-template-accounts
  - copyhold-tenant-label
  - copyhold-tenants
  verbs: [get, create, update, patch, delete]
- apiGroups: [admissionregistration.k8s.io]
  resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
  resourceNames: [copyhold]
  verbs: [get, create, update, patch, delete]
# Deleting the configuration that releases up to 0.7.0 registered on Kubernetes 1.29.
- apiGroups: [admissionregistration.k8s.io]
  resources: [validatingwebhookconfigurations]
  resourceNames: [copyhold-policies]
  verbs: [get, delete]
# Checking the permissions of the requesters, reviewers and runners of permits.
- apiGroups: [authorization.k8s.io]
  resources: [subjectaccessreviews]
  verbs: [create]
# Reading roles and bindings, to show reviewers which permissions a permit grants.
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles, clusterroles, rolebindings, clusterrolebindings]
  verbs: [get, list]
# Finding out whether a kind was removed or is only unavailable.
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  verbs: [get, list, watch]
- apiGroups: [apiregistration.k8s.io]
  resources: [apiservices]
  verbs: [get, list]
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: copyhold-manager
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: copyhold-manager
subjects:
- kind: ServiceAccount
  name: copyhold
  namespace: copyhold-system
