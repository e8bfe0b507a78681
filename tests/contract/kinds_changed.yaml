# Changes of objects: `from` is created, `to` is laid over it as a merge patch; some are taken, some refused.
from: {apiVersion: v1, kind: ConfigMap, metadata: {name: c, generation: 5}, data: {a: b}}
to: {data: {a: c}, metadata: {labels: {x: y}, generation: 9}}
---
from: {apiVersion: v1, kind: ConfigMap, metadata: {name: c}, immutable: true, data: {a: b}}
to: {data: {a: c}, immutable: null, binaryData: {x: eHg=}}
---
from: {apiVersion: v1, kind: ConfigMap, metadata: {name: c}, immutable: true, data: {a: b}}
to: {metadata: {annotations: {a: b}}}
---
from: {apiVersion: v1, kind: ConfigMap, metadata: {name: c}}
to: {metadata: {labels: {a b: c}, finalizers: [x], uid: null, creationTimestamp: "2020-01-01T00:00:00Z"}}
---
from: {apiVersion: v1, kind: Secret, metadata: {name: s}, data: {a: eHg=}}
to: {stringData: {b: x}}
---
from: {apiVersion: v1, kind: Secret, metadata: {name: s}, data: {a: eHg=}}
to: {type: other}
---
from: {apiVersion: v1, kind: Secret, metadata: {name: s}, immutable: true, data: {a: eHg=}}
to: {data: {a: eHh4}}
---
from: {apiVersion: v1, kind: ServiceAccount, metadata: {name: s}}
to: {secrets: [{name: a, namespace: other, kind: Secret}]}
---
from: {apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {hard: {pods: 1}}}
to: {spec: {hard: {pods: "2", cpu: 1000m}}, status: {hard: {pods: 1}}}
---
from: {apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {hard: {pods: 1}, scopes: [BestEffort]}}
to: {spec: {scopes: [Terminating]}}
---
from: {apiVersion: v1, kind: LimitRange, metadata: {name: l}, spec: {limits: [{type: Container, max: {cpu: 1}}]}}
to: {spec: {limits: [{type: Pod, min: {cpu: 1}}]}}
---
from: {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {ports: [{port: 80}]}}
to: {spec: {clusterIP: 10.0.0.250}}
---
from: {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {ports: [{port: 80}]}}
to: {spec: {clusterIP: null, clusterIPs: null, selector: {a: b}}}
---
from: {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {ports: [{port: 80}]}}
to: {spec: {type: NodePort}}
---
from: {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {type: NodePort, ports: [{port: 80}]}}
to: {spec: {type: ClusterIP}}
---
from: {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {type: NodePort, ports: [{port: 80}]}}
to: {spec: {ports: [{port: 81}, {port: 82, name: b}]}}
---
from: {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {type: NodePort, ports: [{port: 80}]}}
to: {spec: {ports: [{port: 81, targetPort: 81}]}}
---
from: {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {type: LoadBalancer, externalTrafficPolicy: Local, ports: [{port: 80}]}}
to: {spec: {type: ClusterIP}}
---
from: {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {ports: [{port: 80}]}}
to: {spec: {type: ExternalName, externalName: example.com}}
---
from: {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {type: ExternalName, externalName: example.com}}
to: {spec: {type: ClusterIP, externalName: null, ports: [{port: 80}]}}
---
from: {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {clusterIP: None, selector: {a: b}, ports: [{port: 80}]}}
to: {spec: {clusterIP: 10.0.0.251, clusterIPs: [10.0.0.251]}}
---
from: {apiVersion: v1, kind: Namespace, metadata: {name: kinds-changed}}
to: {spec: {finalizers: []}, status: {phase: Terminating}, metadata: {labels: {kubernetes.io/metadata.name: other, a: b}}}
---
from: {apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {containers: [{name: a, image: x}]}}
to: {spec: {containers: [{name: a, image: y}]}, status: {phase: Running}}
---
from: {apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {containers: [{name: a, image: x}]}}
to: {metadata: {labels: {a: b}}}
---
from: {apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {containers: [{name: a, image: x}]}}
to: {spec: {activeDeadlineSeconds: 5}}
---
from: {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: c}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
to: {metadata: {labels: {a: b}}, status: {phase: Bound}}
---
from: {apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}]}}}}
to: {spec: {replicas: 3}, status: {replicas: 4}}
---
from: {apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}]}}}}
to: {metadata: {annotations: {a: b}}}
---
from: {apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}]}}}}
to: {metadata: {labels: {a: b}}}
---
from: {apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}]}}}}
to: {spec: {selector: {matchLabels: {c: d}}, template: {metadata: {labels: {c: d}}}}}
---
from: {apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}]}}}}
to: {spec: {replicas: null, template: {spec: {containers: []}}}}
---
from: {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: d}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}]}}}}
to: {spec: {template: {spec: {containers: [{name: a, image: y}]}}}}
---
from: {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: d}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}]}}}}
to: {spec: {minReadySeconds: 5}}
---
from: {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: d}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}]}}}}
to: {spec: {replicas: 3, template: {spec: {containers: [{name: a, image: y}]}}}}
---
from: {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: d}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}]}}}}
to: {spec: {serviceName: other}}
---
from: {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: d}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b, c: d}}, spec: {containers: [{name: a, image: x}]}}, serviceName: a}}
to: {spec: {selector: {matchLabels: {c: d}}, podManagementPolicy: Parallel, serviceName: null}}
---
from: {apiVersion: batch/v1, kind: Job, metadata: {name: j}, spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: x}]}}}}
to: {spec: {parallelism: 3, suspend: true}}
---
from: {apiVersion: batch/v1, kind: Job, metadata: {name: j}, spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: x}]}}}}
to: {spec: {completions: 3, completionMode: Indexed}}
---
from: {apiVersion: batch/v1, kind: CronJob, metadata: {name: c}, spec: {schedule: "* * * * *", jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: x}]}}}}}}
to: {spec: {schedule: "0 * * * *", suspend: true}}
---
from: {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: n}, spec: {podSelector: {}}}
to: {spec: {egress: [{}]}}
---
from: {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: i}, spec: {defaultBackend: {service: {name: a, port: {number: 80}}}}}
to: {spec: {ingressClassName: a}, status: {loadBalancer: {ingress: [{ip: 1.2.3.4}]}}}
---
from: {apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: kinds-changed}, spec: {controller: a.b/c}}
to: {spec: {controller: a.b/d}}
---
from: {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: r}, rules: []}
to: {rules: [{verbs: [get], apiGroups: [""], resources: [pods]}]}
---
from: {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: r}, roleRef: {kind: Role, name: a, apiGroup: rbac.authorization.k8s.io}}
to: {roleRef: {name: b}}
---
from: {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: r}, roleRef: {kind: Role, name: a, apiGroup: rbac.authorization.k8s.io}}
to: {subjects: [{kind: User, name: a}]}
---
from: {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: b}, spec: {minAvailable: 1}}
to: {spec: {minAvailable: 2}}
---
from: {apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: h}, spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}, maxReplicas: 3}}
to: {spec: {maxReplicas: 5}}
---
from: {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: kinds-changed}, value: 5}
to: {value: 6, preemptionPolicy: Never}
---
from: {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: kinds-changed}, provisioner: a.b/c}
to: {provisioner: a.b/d, parameters: {a: b}}
---
from: {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: l}, spec: {holderIdentity: a}}
to: {spec: {holderIdentity: b, leaseTransitions: 1}}
---
from: {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: e}, addressType: IPv4, endpoints: []}
to: {endpoints: [{addresses: [10.1.1.1]}]}
---
from: {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: e}, addressType: IPv4, endpoints: []}
to: {addressType: IPv6}
---
from: {apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: kinds-changed}, handler: a}
to: {handler: b}
---
from: {apiVersion: flowcontrol.apiserver.k8s.io/v1, kind: PriorityLevelConfiguration, metadata: {name: kinds-changed}, spec: {type: Limited, limited: {limitResponse: {type: Reject}}}}
to: {spec: {limited: {nominalConcurrencyShares: 5}}}
---
from: {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: kinds-changed}, spec: {policyName: none, validationActions: [Deny]}}
to: {spec: {validationActions: [Audit]}}
---
from: {apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: kinds-changed}, spec: {}}
to: {spec: {requiresRepublish: true}}
