{{- $object := include "copyhold.objects" (list $ "manager/deployment.yaml") | fromJsonArray | first -}}
{{- $pod := $object.spec.template -}}
{{- $container := first $pod.spec.containers -}}
{{- $_ := set $object.spec "replicas" .Values.replicas -}}
{{- $_ := set $pod.metadata "labels" (merge $pod.metadata.labels .Values.podLabels) -}}
{{- with .Values.podAnnotations -}}{{- $_ := set $pod.metadata "annotations" . -}}{{- end -}}
{{- $_ := set $container "image" (include "copyhold.image" .) -}}
{{- $_ := set $container "imagePullPolicy" .Values.image.pullPolicy -}}
{{- $_ := set $container "args" (include "copyhold.args" . | fromJsonArray) -}}
{{- $_ := set $container "resources" (include "copyhold.resources" (list .Values.resources (ternary "1Gi" "2Gi" (empty .Values.families))) | fromJson) -}}
{{- $port := include "copyhold.admissionPort" . | int -}}
{{- $health := include "copyhold.healthPort" . | int -}}
{{- if eq $port $health -}}{{- fail (printf "admission.port: the probes and metrics use port %d (healthPort); choose another port" $port) -}}{{- end -}}
{{- $_ := set (first $container.ports) "containerPort" $port -}}
{{- $_ := set (last $container.ports) "containerPort" $health -}}
{{- range $name := list "startupProbe" "livenessProbe" "readinessProbe" -}}
{{- with get $.Values $name -}}
{{- $probe := get $container $name | default (pick $container.livenessProbe "httpGet" "timeoutSeconds") | deepCopy -}}
{{- if or .exec .tcpSocket .grpc -}}{{- $_ := unset $probe "httpGet" -}}{{- end -}}
{{- $_ := set $container $name (mergeOverwrite $probe .) -}}
{{- end -}}
{{- end -}}
{{- if .Values.hostNetwork -}}
{{- if lt $port 1024 -}}{{- fail "admission.port: with hostNetwork, the controller cannot bind a port below 1024; choose a higher one" -}}{{- end -}}
{{- $_ := set $pod.spec "hostNetwork" true -}}
{{- $_ := set $pod.spec "dnsPolicy" "ClusterFirstWithHostNet" -}}
{{- /* A new Pod needs the ports of an old one if there is no free node. */ -}}
{{- $_ := set $object.spec "strategy" (dict "type" "RollingUpdate" "rollingUpdate" (dict "maxSurge" 0 "maxUnavailable" 1)) -}}
{{- if and .Values.families (not .Values.strategy) -}}
{{- $live := lookup "apps/v1" "Deployment" .Release.Namespace $object.metadata.name -}}
{{- $version := dig "metadata" "labels" "app.kubernetes.io/version" "" $live -}}
{{- $outdated := and (regexMatch `^0\.[1-3]\.` $version) (ne $version .Chart.AppVersion) -}}
{{- if and $outdated (gt (dig "spec" "replicas" 0 $live | int) 1) -}}
{{- fail (printf "strategy: with hostNetwork, an old Pod stops first, and the other Pods of release %s then replace the generated passwords of Template instances. For this upgrade, set strategy.rollingUpdate.maxSurge=1 and strategy.rollingUpdate.maxUnavailable=0. If no node is free, also change healthPort and admission.port" $version) -}}
{{- end -}}
{{- end -}}
{{- else if .Values.families -}}
{{- /* A new Pod must run before an old one stops: a replica before 0.4.0 replaces generated passwords when it gains a shard. */ -}}
{{- $_ := set $object.spec "strategy" (dict "type" "RollingUpdate" "rollingUpdate" (dict "maxUnavailable" 0)) -}}
{{- end -}}
{{- with .Values.dnsPolicy -}}{{- $_ := set $pod.spec "dnsPolicy" . -}}{{- end -}}
{{- with .Values.strategy -}}{{- $_ := set $object.spec "strategy" . -}}{{- end -}}
{{- /* The controller needs its token, even if the ServiceAccount does not mount it by default. */ -}}
{{- if not (and (dig "create" true (.Values.serviceAccount | default dict)) (dig "automountServiceAccountToken" true (.Values.serviceAccount | default dict))) -}}
{{- $_ := set $pod.spec "automountServiceAccountToken" true -}}
{{- end -}}
{{- $context := mergeOverwrite $pod.spec.securityContext (.Values.podSecurityContext | default dict | deepCopy) -}}
{{- if and (lt $port 1024) (not $context.sysctls) -}}
{{- /* Lets a user other than root bind the port, on IPv6 too. The Pod Security level `restricted` allows this sysctl. */ -}}
{{- $_ := set $context "sysctls" (list (dict "name" "net.ipv4.ip_unprivileged_port_start" "value" (toString $port))) -}}
{{- end -}}
{{- $_ := set $pod.spec "securityContext" $context -}}
{{- with .Values.extraEnv -}}{{- $_ := set $container "env" . -}}{{- end -}}
{{- if .Values.admission.certManager.enabled -}}
{{- $_ := set $container "volumeMounts" (append $container.volumeMounts (dict "name" "certificate" "mountPath" "/certificate" "readOnly" true)) -}}
{{- $volume := dict "name" "certificate" "secret" (dict "secretName" "copyhold-admission-tls") -}}
{{- $_ := set $pod.spec "volumes" (append $pod.spec.volumes $volume) -}}
{{- end -}}
{{- if .Values.families -}}
{{- /* Space for downloaded Helm charts. */ -}}
{{- $_ := set (first $pod.spec.volumes).emptyDir "sizeLimit" .Values.charts.room -}}
{{- end -}}
{{- range .Values.extraVolumes -}}
{{- if has .name (list "tmp" "certificate") -}}{{- fail (printf "extraVolumes: the chart uses the name %s; choose another name" .name) -}}{{- end -}}
{{- end -}}
{{- $_ := set $pod.spec "volumes" (concat $pod.spec.volumes (.Values.extraVolumes | default list)) -}}
{{- $_ := set $container "volumeMounts" (concat $container.volumeMounts (.Values.extraVolumeMounts | default list)) -}}
{{- if .Values.priorityClass.name -}}
{{- $_ := set $pod.spec "priorityClassName" .Values.priorityClass.name -}}
{{- else -}}
{{- $_ := unset $pod.spec "priorityClassName" -}}
{{- end -}}
{{- with .Values.image.pullSecrets -}}{{- $_ := set $pod.spec "imagePullSecrets" . -}}{{- end -}}
{{- with .Values.affinity -}}{{- $_ := set $pod.spec "affinity" . -}}{{- end -}}
{{- with .Values.nodeSelector -}}{{- $_ := set $pod.spec "nodeSelector" . -}}{{- end -}}
{{- with .Values.tolerations -}}{{- $_ := set $pod.spec "tolerations" . -}}{{- end -}}
{{- with .Values.topologySpreadConstraints -}}{{- $_ := set $pod.spec "topologySpreadConstraints" . -}}{{- end -}}
{{ toYaml $object }}
