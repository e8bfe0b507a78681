# If the ServiceAccount of a permit can no longer revoke the access, the controller revokes it with these permissions
# and emits the Event RemovedByManager. It changes only objects that the permit owns. It empties a role or binding that
# another finalizer blocks. For a kind that is not listed here, the permit reports RevocationIncomplete until its
# ServiceAccount has the permissions again.
# In the same case, the controller removes withdrawn users and groups from the bindings of other parents.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-permit-removal
rules:
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles, rolebindings, clusterroles, clusterrolebindings]
  verbs: [get, patch, delete]
# The following rules would allow privilege escalation, so the policies in controller-policies.yaml confine them.
# Removing a subject from a binding needs the verb bind on its role.
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles, clusterroles]
  verbs: [bind]
# A Job that starts no Pod owns the RoleBindings of a permit, so that they end while the controller is down.
- apiGroups: [batch]
  resources: [jobs]
  verbs: [create, delete]
# The controller puts back the earlier values of the common kinds that it watches, and deletes a permit's NetworkPolicy.
- apiGroups: [""]
  resources: [configmaps, limitranges, namespaces, persistentvolumeclaims, resourcequotas, serviceaccounts, services]
  verbs: [get, patch]
- apiGroups: [apps]
  resources: [daemonsets, deployments, statefulsets]
  verbs: [get, patch]
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [get, patch]
- apiGroups: [batch]
  resources: [cronjobs, jobs]
  verbs: [get, patch]
- apiGroups: [networking.k8s.io]
  resources: [ingresses]
  verbs: [get, patch]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, patch, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, patch]
- apiGroups: [scheduling.k8s.io]
  resources: [priorityclasses]
  verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: copyhold-permit-removal
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: copyhold-permit-removal
subjects:
- kind: ServiceAccount
  name: copyhold
  namespace: copyhold-system
