apiVersion: v2
name: copyhold
description: Distributes Kubernetes objects to the namespaces of tenants, keeps them in sync, and grants temporary access.
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.31.0-0"
keywords: [server-side apply, multi-tenancy, temporary access, cel]
