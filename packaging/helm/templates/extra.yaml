{{- range .Values.extraDeploy }}
---
{{ include "troupe.render" (list $ .) }}
{{- end }}
