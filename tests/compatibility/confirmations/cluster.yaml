# Applied after manifests/cluster/platform.yaml.
apiVersion: v1
kind: ResourceQuota
metadata: {name: quota, namespace: solar-dev}
spec: {hard: {pods: "10"}}
