apiVersion: v1
kind: ConfigMap
metadata: {{- include "troupe.metadata" (list . "") | nindent 2 }}
data:
  node.conf: | {{- include "troupe.config" . | nindent 4 }}
  # For troupe-pod. Unlike the arguments of a pod, these change together with node.conf.
  first-node: {{ include "troupe.hosts" . | splitList " " | first }}:{{ .Values.tls.client.enabled | ternary 3181 2181 }}
  {{- if and (eq (int .Values.replicaCount) 1) (not (.Values.mirror).servers) (not (include "troupe.config" . | contains "\nauto-bootstrap = false")) }}
  single-node: ""
  {{- end }}
