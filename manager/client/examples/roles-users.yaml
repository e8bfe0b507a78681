# Roles for users. Some are aggregated into the built-in roles view, edit and admin. Bind the others yourself.
#
# The author of a TenantResource can use the permissions of a ServiceAccount in the same namespace. The built-in role
# edit can already impersonate those ServiceAccounts. Admission checks the permission to impersonate a named
# ServiceAccount at every change of the spec, so it refuses authors whose role is narrower.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
- apiGroups: [copyhold.dev]
  resources: [resourcepermits]
  verbs: [get, list, watch]
---
# Write TenantResources, and read local permit templates. Part of `edit`. Both can contain a Secret, so `view` reads neither.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-edit
  labels:
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
- apiGroups: [copyhold.dev]
  resources: [tenantresources]
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [copyhold.dev]
  resources: [resourcepermittemplates]
  verbs: [get, list, watch]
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
# For a platform team. Bind it with a ClusterRoleBinding. The verb `assign` allows adding namespaces to a Tenant and
# removing them.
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
  resources: [targetrecords, permitrecords]
  verbs: [get, list, watch]
# Delete any permit, in any phase. Copyhold revokes its access first.
- apiGroups: [copyhold.dev]
  resources: [resourcepermits]
  verbs: [get, list, watch, delete]
- apiGroups: [copyhold.dev]
  resources: [records]
  verbs: [delete]
---
# Read all Copyhold resources, including the cluster-scoped ones. Bind it with a ClusterRoleBinding.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-auditor
rules:
- apiGroups: [copyhold.dev]
  resources: ["*"]
  verbs: [get, list, watch]
---
# For permit templates: the built-in role edit without ServiceAccount tokens, impersonation and Copyhold's own kinds. It has no
# Secrets, because RBAC cannot tell a token Secret from another one. A Pod can still use the namespace's Secrets and
# ServiceAccounts: see docs/security.md. Bind copyhold-incident, which includes these rules.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-incident-base
  labels:
    rbac.copyhold.dev/aggregate-to-incident: "true"
rules:
- apiGroups: [""]
  resources: [configmaps, persistentvolumeclaims, pods, replicationcontrollers, replicationcontrollers/scale, services]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
- apiGroups: [""]
  resources: [pods/attach, pods/exec, pods/portforward, pods/proxy, services/proxy]
  verbs: [get, create]
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
- apiGroups: [""]
  resources: [endpoints, events, limitranges, namespaces, pods/log, pods/status, resourcequotas, serviceaccounts]
  verbs: [get, list, watch]
- apiGroups: [apps]
  resources: [daemonsets, deployments, deployments/scale, replicasets, replicasets/scale, statefulsets, statefulsets/scale]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
- apiGroups: [apps]
  resources: [controllerrevisions]
  verbs: [get, list, watch]
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
- apiGroups: [batch]
  resources: [cronjobs, jobs]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [get, list, watch]
- apiGroups: [networking.k8s.io]
  resources: [ingresses, networkpolicies]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
---
# To extend this role, add the label below to a ClusterRole. That also widens the active permits that bind it. The role
# does not select the labels of `edit`, so installing an operator widens no permit.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-incident
aggregationRule:
  clusterRoleSelectors:
  - matchLabels:
      rbac.copyhold.dev/aggregate-to-incident: "true"
# Kubernetes fills `rules`. Do not set the field, not even to []: each upgrade would clear it, or fail with a conflict.
---
# An option for copyhold-incident: `kubectl top pod`.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-incident-metrics
rules:
- apiGroups: [metrics.k8s.io]
  resources: [pods]
  verbs: [get, list, watch]
---
# An option for copyhold-incident: reading Events through their newer API group.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-incident-events
rules:
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [get, list, watch]
---
# An option for copyhold-incident: `kubectl debug` in a running Pod. The built-in role edit does not allow that.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-incident-debug
rules:
- apiGroups: [""]
  resources: [pods/ephemeralcontainers]
  verbs: [get, update, patch]
