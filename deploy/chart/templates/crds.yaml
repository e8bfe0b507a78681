{{- if .Values.crds.install }}
{{- $patterns := list "files/crds/*.yaml" }}
{{- range .Values.families }}
{{- $patterns = append $patterns (printf "files/crds/%s/*.yaml" .) }}
{{- end }}
{{- range $pattern := $patterns }}
{{- range $path, $_ := $.Files.Glob $pattern }}
{{- $object := $.Files.Get $path | fromYaml }}
{{- $labels := merge (include "copyhold.labels" $ | fromYaml) ($object.metadata.labels | default dict) }}
{{- $_ := set $object.metadata "labels" $labels }}
{{- $_ := set $object.metadata "annotations" (merge (dict "helm.sh/resource-policy" "keep") ($object.metadata.annotations | default dict)) }}
---
{{ toYaml $object }}
{{- else }}
{{- fail (printf "%s is missing from the chart: run `make chart` in the Copyhold repository" $pattern) }}
{{- end }}
{{- end }}
{{- end }}
