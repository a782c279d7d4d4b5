apiVersion: v1
kind: ConfigMap
metadata: {{- include "troupe.metadata" (list . "") | nindent 2 }}
data:
  node.conf: | {{- include "troupe.config" . | nindent 4 }}
