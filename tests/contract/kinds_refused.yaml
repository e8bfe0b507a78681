# Manifests that the server refuses with 422, each for reasons of its kind.
{apiVersion: v1, kind: ConfigMap, metadata: {name: keys}, data: {a b: "", "..": x}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: both}, data: {a: x}, binaryData: {a: eHg=}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: A_b, labels: {a b: c/d}, annotations: {a b: c}, finalizers: [abc, x y]}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: owned, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: a, uid: u, controller: true}, {apiVersion: v1, kind: ConfigMap, name: b, uid: u, controller: true}]}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: owned, ownerReferences: [{apiVersion: "", kind: "", name: "", uid: ""}]}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {generateName: "No_"}}
---
{apiVersion: v1, kind: Secret, metadata: {name: tls}, type: kubernetes.io/tls}
---
{apiVersion: v1, kind: Secret, metadata: {name: docker}, type: kubernetes.io/dockerconfigjson, data: {.dockerconfigjson: eHg=}}
---
{apiVersion: v1, kind: Secret, metadata: {name: basic}, type: kubernetes.io/basic-auth}
---
{apiVersion: v1, kind: Secret, metadata: {name: token}, type: kubernetes.io/service-account-token}
---
{apiVersion: v1, kind: Namespace, metadata: {name: a.b}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: A}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: A}}
---
{apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {hard: {cpux: 1, pods: "0.5", memory: "-1", a b/c: 1}}}
---
{apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {hard: {pods: 1, secrets: 2}, scopes: [Terminating, NotTerminating, Odd]}}
---
{apiVersion: v1, kind: LimitRange, metadata: {name: l}, spec: {limits: [{type: Container, max: {cpu: 1}, min: {cpu: 2}}, {type: Container}, {type: Odd}, {type: Pod, default: {cpu: 1}}, {type: PersistentVolumeClaim}]}}
---
{apiVersion: v1, kind: LimitRange, metadata: {name: l}, spec: {limits: [{type: Container, max: {storage: 1}, default: {cpu: 3}, defaultRequest: {cpu: 4}}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: s}, spec: {}}
---
{apiVersion: v1, kind: Service, metadata: {name: s}, spec: {type: Odd, ports: [{port: 0}, {port: 80, name: A_}, {port: 80, name: b, protocol: ICMP, targetPort: a--b}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: s}, spec: {ports: [{port: 80, name: a, nodePort: 30100}, {port: 80, name: a}], sessionAffinity: Odd, externalTrafficPolicy: Local, selector: {a b: c}}}
---
{apiVersion: v1, kind: Service, metadata: {name: s}, spec: {type: ExternalName, clusterIP: 10.0.0.7}}
---
{apiVersion: v1, kind: Service, metadata: {name: s}, spec: {type: NodePort, clusterIP: None, ports: [{port: 80}], loadBalancerClass: a, internalTrafficPolicy: Odd}}
---
{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {}}
---
{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {containers: [{name: A, image: ""}, {image: x}], restartPolicy: Odd, dnsPolicy: Odd, nodeSelector: {a b: c}, serviceAccountName: A, activeDeadlineSeconds: 0, hostname: A}}
---
{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {containers: [{name: a, image: x, imagePullPolicy: Odd, ports: [{containerPort: 0}, {containerPort: 70000, name: A_, protocol: ICMP}], env: [{name: ""}, {name: "a=b"}, {name: x, value: y, valueFrom: {secretKeyRef: {key: "a b"}}}, {name: y, valueFrom: {}}]}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {containers: [{name: a, image: x, volumeMounts: [{name: none, mountPath: ""}, {name: v, mountPath: /a}, {name: v, mountPath: /a}]}, {name: a, image: x}], volumes: [{name: v, secret: {}}, {name: w, emptyDir: {}, configMap: {name: x}}, {name: W}, {name: x}, {name: x}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {containers: [{name: a, image: x, livenessProbe: {httpGet: {port: 0}, tcpSocket: {port: 1}, periodSeconds: -1, successThreshold: 2}, readinessProbe: {}, lifecycle: {preStop: {exec: {}}}}], initContainers: [{name: a, image: x, livenessProbe: {exec: {command: [a]}}}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {containers: [{name: a, image: x, resources: {limits: {cpu: 1, odd: 1, example.com/gpu: 2}, requests: {cpu: 2, memory: "-1", example.com/gpu: 1}}}], tolerations: [{key: a b, operator: Odd}, {operator: Equal}, {key: a, operator: Exists, value: b, tolerationSeconds: 5}, {key: c, effect: Odd}]}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: c}, spec: {}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: c}, spec: {accessModes: [Odd, ReadWriteOncePod, ReadWriteOnce], volumeMode: Odd, storageClassName: A_, resources: {requests: {storage: 0}}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {template: {spec: {containers: [{name: a}]}}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {replicas: -1, selector: {}, strategy: {type: Odd}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}], restartPolicy: Never}}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {minReadySeconds: 700, selector: {matchLabels: {a: c}, matchExpressions: [{key: a, operator: Odd}, {key: b, operator: In}]}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}]}}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {selector: {matchLabels: {a: b}}, strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 0%}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}]}}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {selector: {matchLabels: {a: b}}, strategy: {rollingUpdate: {maxSurge: x, maxUnavailable: 101%}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}]}}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {selector: {matchLabels: {a: b}}, strategy: {type: Recreate, rollingUpdate: {}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}]}}}}
---
{apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: r}, spec: {replicas: -1, selector: {matchLabels: {a: b}}}}
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: s}, spec: {podManagementPolicy: Odd, updateStrategy: {type: Odd}, serviceName: A, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}]}}}}
---
{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: s}, spec: {updateStrategy: {rollingUpdate: {maxSurge: 1}}, selector: {matchLabels: {a: c}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}]}}}}
---
{apiVersion: batch/v1, kind: Job, metadata: {name: j}, spec: {parallelism: -1, completionMode: Odd, template: {spec: {containers: [{name: a, image: x}]}}}}
---
{apiVersion: batch/v1, kind: Job, metadata: {name: j}, spec: {completionMode: Indexed, parallelism: 1, template: {spec: {restartPolicy: Never, containers: [{name: a, image: x}]}}}}
---
{apiVersion: batch/v1, kind: Job, metadata: {name: j}, spec: {backoffLimitPerIndex: 1, template: {spec: {restartPolicy: Odd, containers: [{name: a, image: x}]}}}}
---
{apiVersion: batch/v1, kind: CronJob, metadata: {name: c}, spec: {schedule: "* * * *", concurrencyPolicy: Odd, timeZone: Nowhere/City, jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: x}]}}}}}}
---
{apiVersion: batch/v1, kind: CronJob, metadata: {name: c}, spec: {schedule: "60 * * * *", startingDeadlineSeconds: -1, jobTemplate: {spec: {template: {spec: {containers: [{name: a, image: x}]}}}}}}
---
{apiVersion: batch/v1, kind: CronJob, metadata: {name: c}, spec: {schedule: "a * * * *", jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: x}]}}}}}}
---
{apiVersion: batch/v1, kind: CronJob, metadata: {name: a-name-of-more-than-fifty-two-characters-which-is-too-long}, spec: {schedule: "", jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: x}]}}}}}}
---
{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: h}, spec: {scaleTargetRef: {kind: "", name: a/b}, minReplicas: 0, maxReplicas: 0, metrics: [{type: Odd}, {type: Resource}, {type: Resource, resource: {name: "", target: {type: Odd}}}]}}
---
{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: h}, spec: {scaleTargetRef: {kind: A, name: a}, minReplicas: 5, maxReplicas: 3, behavior: {scaleUp: {selectPolicy: Odd, stabilizationWindowSeconds: 5000, policies: [{type: Odd, value: 0, periodSeconds: 0}]}}}}
---
{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: b}, spec: {minAvailable: 1, maxUnavailable: 101%, selector: {matchLabels: {a: b c}}}}
---
{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: b}, spec: {minAvailable: -1, unhealthyPodEvictionPolicy: Odd}}
---
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: n}, spec: {podSelector: {matchLabels: {a b: c}}, policyTypes: [Odd], ingress: [{from: [{}, {ipBlock: {cidr: 10.0.0.0/33}}, {ipBlock: {cidr: 10.0.0.0/8, except: [10.0.0.0/8, x]}, podSelector: {}}], ports: [{port: 0, protocol: ICMP}, {endPort: 5}, {port: 10, endPort: 5}, {port: a--b, endPort: 3}]}]}}
---
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: n}, spec: {podSelector: {}, policyTypes: [Ingress, Egress, Ingress], egress: [{to: [{ipBlock: {cidr: ""}}]}]}}
---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: i}, spec: {}}
---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: i}, spec: {ingressClassName: A, tls: [{hosts: [A, "*.A"], secretName: A}], rules: [{host: 1.2.3.4, http: {paths: []}}, {host: "*", http: {paths: [{path: a, pathType: Prefix, backend: {}}, {path: /a//b, pathType: Exact, backend: {service: {name: "", port: {name: a, number: 1}}}}, {pathType: Odd, backend: {service: {name: a}}}, {backend: {service: {name: a}}}]}}]}}
---
{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: i}, spec: {controller: a}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: r}, rules: [{}, {verbs: [get], nonResourceURLs: [/a], resources: [a]}]}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: a/b%c}, rules: []}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: r}, rules: [{verbs: [get]}], aggregationRule: {}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: b}, roleRef: {kind: Odd, name: "", apiGroup: odd}, subjects: [{kind: Odd, name: a}, {kind: User, name: "", apiGroup: odd}, {kind: ServiceAccount, name: A, apiGroup: odd}]}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: b}, roleRef: {kind: Role, name: a}, subjects: [{kind: ServiceAccount, name: a}]}
---
{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: p}, value: 1000000001}
---
{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: s}, provisioner: "", reclaimPolicy: Odd, volumeBindingMode: Odd}
---
{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: l}, spec: {leaseDurationSeconds: 0, leaseTransitions: -1}}
---
{apiVersion: v1, kind: ReplicationController, metadata: {name: r}, spec: {replicas: -1, selector: {a: c}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: x}]}}}}
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: x}, spec: {}}
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: x}, spec: {capacity: {storage: -1}, accessModes: [Odd], persistentVolumeReclaimPolicy: Odd, volumeMode: Odd, hostPath: {path: ""}, nfs: {server: "", path: ""}}}
---
{apiVersion: v1, kind: Endpoints, metadata: {name: x}, subsets: [{}, {addresses: [{ip: x}], ports: [{port: 0, name: A_}]}]}
---
{apiVersion: v1, kind: Node, metadata: {name: A}, spec: {podCIDR: x, taints: [{key: a b, effect: Odd}]}}
---
{apiVersion: v1, kind: Event, metadata: {name: x}, involvedObject: {namespace: other}}
---
{apiVersion: events.k8s.io/v1, kind: Event, metadata: {name: x}}
---
{apiVersion: v1, kind: PodTemplate, metadata: {name: x}}
---
{apiVersion: apps/v1, kind: ControllerRevision, metadata: {name: x}, revision: -1}
---
{apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: A_}, spec: {fsGroupPolicy: Odd, volumeLifecycleModes: [Odd]}}
---
{apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: {name: x}, spec: {drivers: [{name: "", nodeID: ""}]}}
---
{apiVersion: storage.k8s.io/v1, kind: CSIStorageCapacity, metadata: {name: x}, storageClassName: ""}
---
{apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: {name: x}, spec: {}}
---
{apiVersion: storage.k8s.io/v1, kind: VolumeAttributesClass, metadata: {name: x}, driverName: ""}
---
{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: x}}
---
{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: x}, addressType: IPv4, endpoints: [{addresses: []}, {addresses: [x]}], ports: [{name: A_}]}
---
{apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: x}, handler: A_}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: x}, webhooks: [{name: a, clientConfig: {}}]}
---
{apiVersion: flowcontrol.apiserver.k8s.io/v1, kind: FlowSchema, metadata: {name: x}, spec: {}}
---
{apiVersion: flowcontrol.apiserver.k8s.io/v1, kind: PriorityLevelConfiguration, metadata: {name: x}, spec: {}}
---
{apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: x}, spec: {}}
---
{apiVersion: networking.k8s.io/v1, kind: ServiceCIDR, metadata: {name: x}, spec: {cidrs: [x]}}
---
{apiVersion: networking.k8s.io/v1, kind: IPAddress, metadata: {name: x}, spec: {}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: owned, ownerReferences: [{apiVersion: a/b/c, kind: A, name: a, uid: a}, {apiVersion: a/, kind: A, name: a, uid: b}]}}
---
{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: h}, spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}, minReplicas: -1, maxReplicas: -1}}
