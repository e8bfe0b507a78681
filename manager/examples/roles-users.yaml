# What users get through the roles that Kubernetes has (view, edit, admin), and roles to be bound by name.
#
# Whoever writes a TenantResource has it carried out by a ServiceAccount of that namespace, and gains what that account may do. That is no
# more than Kubernetes' `edit` has anyway, which may impersonate the accounts of its namespace; and it is not taken on trust: naming an
# account asks for the right to impersonate it, at every change of a spec. So if your `edit` is narrower than the usual one, authors
# without that right are refused.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
- apiGroups: [copyhold.dev]
  resources: [tenantresources, resourcepermittemplates, resourcepermits]
  verbs: [get, list, watch]
---
# Writing TenantResources.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-edit
  labels:
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
- apiGroups: [copyhold.dev]
  resources: [tenantresources]
  verbs: [create, update, patch, delete]
---
# Request permits, and end or withdraw one's own. Part of `edit`; bind it by name to users who have less. Reading global templates
# needs a ClusterRoleBinding; `copyhold permit templates` lists those of a namespace without one.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-permit-requester
  labels:
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
- apiGroups: [copyhold.dev]
  resources: [resourcepermits]
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [copyhold.dev]
  resources: [resourcepermittemplates, globalresourcepermittemplates]
  verbs: [get, list, watch]
---
# Approve, deny, end and retry the permits of any template, and read Events. Bind it by name, in a namespace or in all.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-permit-reviewer
rules:
- apiGroups: [copyhold.dev]
  resources: [resourcepermits]
  verbs: [get, list, watch]
- apiGroups: [copyhold.dev]
  resources: [resourcepermits/status]
  verbs: [get, update, patch]
- apiGroups: ["", events.k8s.io]
  resources: [events]
  verbs: [get, list, watch]
---
# The same for the permits of local templates only. A namespace admin has these permissions, and so can bind this role to others.
# Copyhold's webhook checks the verb `review`. The role must not write the status, which would also cover global templates.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-permit-local-reviewer
rules:
- apiGroups: [copyhold.dev]
  resources: [resourcepermits]
  verbs: [get, list, watch, patch]
- apiGroups: [copyhold.dev]
  resources: [resourcepermittemplates]
  verbs: [get, list, watch, review]
- apiGroups: [""]
  resources: [events]
  verbs: [get, list, watch]
---
# Write local templates, review their permits and appoint their reviewers. Part of `admin`.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-permit-template-author
  labels:
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
- apiGroups: [copyhold.dev]
  resources: [resourcepermittemplates]
  verbs: [get, list, watch, create, update, patch, delete, review]
- apiGroups: [copyhold.dev]
  resources: [resourcepermits]
  verbs: [get, list, watch, patch]
---
# To be bound by name: a platform team. `assign` is the right to give a namespace to a Tenant by its label.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-platform
rules:
- apiGroups: [copyhold.dev]
  resources: [tenants, globaltenantresources, globalresourcepermittemplates]
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [copyhold.dev]
  resources: [tenants]
  verbs: [assign]
- apiGroups: [copyhold.dev]
  resources: [targetrecords]
  verbs: [get, list, watch]
# Deleting a permit at any time, which others may do only before it is decided: what it gave is taken back first.
- apiGroups: [copyhold.dev]
  resources: [resourcepermits]
  verbs: [get, list, watch, delete]
- apiGroups: [copyhold.dev]
  resources: [records]
  verbs: [delete]
---
# To be bound by name: reading everything of ours, where `view` has only what is in a namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-auditor
rules:
- apiGroups: [copyhold.dev]
  resources: ["*"]
  verbs: [get, list, watch]
