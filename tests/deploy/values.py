"""The sets of chart values for the tests."""

from tests.support.helm import Manifest

WIDGETS = [{"apiGroup": "example.com", "resources": ["widgets"]}]

LEAST: Manifest = {
    "replicas": 1,
    "defaultServiceAccount": {"create": False},
    "watch": {"secrets": False},
    "permits": {"kinds": [], "bind": False, "roles": {"requester": [], "templateAuthor": []}},
    "crds": {"install": False},
    "uninstall": {"enabled": False},
    "priorityClass": {"create": False, "name": ""},
    "podDisruptionBudget": {"enabled": False},
    "networkPolicy": {"enabled": False},
    "flowSchema": {"enabled": False},
}
"""Disables everything that is optional."""

CONSOLE: Manifest = {
    "enabled": True,
    "externalUrl": "https://permits.example.com",
    "oidc": {"issuer": "https://login.example.com/realms/staff", "clientId": "copyhold"},
}
"""The values below `console` that have no default."""

FULL_CONSOLE: Manifest = CONSOLE | {
    "externalUrl": "https://permits.example.com:8443/",
    "oidc": {
        "issuer": "https://login.example.com:5556/dex",
        "clientId": "copyhold",
        "clientSecretRef": {"name": "oidc", "key": "secret"},
        "caConfigMap": "issuer-ca",
        "scopes": ["email", "groups"],
        "token": "access",
    },
    "apiServer": {"url": "https://oidc-proxy.example.com:7443", "caConfigMap": "proxy-ca"},
    "namespaces": ["shop", "payments"],
    "maxSessions": 50,
    "ingress": {"enabled": True, "className": "nginx", "annotations": {"note": "x"}, "tlsSecretName": "permits-tls"},
    "networkPolicy": {
        "from": [{"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "ingress"}}}],
        "extraPorts": [3128],
    },
    "extraEnv": [{"name": "HTTPS_PROXY", "value": "http://proxy.example.com:3128"}],
    "resources": {"requests": {"cpu": "10m", "memory": "128Mi"}, "limits": {"memory": "512Mi"}},
    "podLabels": {"team": "platform", "app.kubernetes.io/name": "copyhold"},
    "podAnnotations": {"note": "x"},
}
"""Every value below `console`, except those of the HTTPRoute."""

EVERYTHING: Manifest = {
    "image": {"repository": "registry.example/copyhold", "digest": f"sha256:{'a' * 64}", "pullSecrets": [{"name": "registry"}]},
    "replicas": 3,
    "defaultServiceAccount": {"rules": [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "patch", "create"]}]},
    "families": ["stakater-v1", "stakater-legacy", "stakater-v2"],
    "takeOver": True,
    "templates": {
        "additionalRules": [{"apiGroups": ["rbac.authorization.k8s.io"], "resources": ["clusterroles"], "verbs": ["*"]}]
    },
    "templatesV2": {"additionalRules": [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]}]},
    "charts": {"room": "1Gi"},
    "allowServiceAccounts": ["kube-system/replicator", "default/other"],
    "watch": {"kinds": WIDGETS},
    "permits": {
        "incidentOptions": ["metrics", "events", "debug"],
        "kinds": [{"apiGroup": "rbac.authorization.k8s.io", "resources": ["rolebindings"]}, *WIDGETS],
        "roles": {"requester": ["view", "edit"], "reviewer": ["admin"], "templateAuthor": []},
    },
    "admission": {"port": 10250, "certManager": {"enabled": True}},
    "podSecurityContext": {"runAsUser": 1000, "fsGroup": 1000},
    "uninstall": {"targets": "remove", "timeout": 60},
    "serviceAccountGracePeriod": 300,
    "maxTemplateSteps": 5_000_000_000,
    "leaderElection": {"leaseDuration": "1m", "renewDeadline": "50s", "retryPeriod": "10s"},
    "notifications": {"secrets": ["slack", "archive"], "ports": [443, 8443], "clusterName": "prod"},
    "console": FULL_CONSOLE,
    "log": {"level": "debug"},
    "extraArgs": ["--workers=8"],
    "extraEnv": [{"name": "TZ", "value": "UTC"}],
    "extraVolumes": [{"name": "ca", "configMap": {"name": "private-ca"}}],
    "extraVolumeMounts": [{"name": "ca", "mountPath": "/ca", "readOnly": True}],
    "serviceAccount": {"annotations": {"note": "x"}, "labels": {"team": "platform"}, "automountServiceAccountToken": False},
    "healthPort": 18080,
    "hostNetwork": True,
    "dnsPolicy": "Default",
    "startupProbe": {"failureThreshold": 30},
    "networkPolicy": {"apiServerPorts": [443]},
    "podDisruptionBudget": {"minAvailable": "50%"},
    "flowSchema": {"permitAccounts": ["platform/permit-runner"]},
    "podLabels": {"team": "platform"},
    "podAnnotations": {"note": "x"},
    "nodeSelector": {"kubernetes.io/os": "linux"},
    "tolerations": [{"key": "node-role.kubernetes.io/control-plane", "operator": "Exists", "effect": "NoSchedule"}],
    "affinity": {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": []}},
    "topologySpreadConstraints": [
        {
            "maxSkew": 1,
            "topologyKey": "topology.kubernetes.io/zone",
            "whenUnsatisfiable": "ScheduleAnyway",
            "labelSelector": {"matchLabels": {"app.kubernetes.io/component": "manager"}},
        }
    ],
    "serviceMonitor": {"enabled": True, "labels": {"release": "prometheus"}},
    "prometheusRule": {"enabled": True, "labels": {"release": "prometheus"}, "runbookUrl": "https://docs.example/monitoring"},
    "grafanaDashboard": {"enabled": True, "annotations": {"grafana_folder": "Platform"}},
}
"""Enables or changes every value, except `impersonation`."""

LIMITED: Manifest = {"impersonation": {"serviceAccounts": ["*/deployer"]}}
UNLIMITED: Manifest = {"impersonation": {"serviceAccounts": ["*/*"]}}

SETS: dict[str, Manifest] = {"nothing given": {}, "least": LEAST, "everything": EVERYTHING, "unlimited": UNLIMITED}
