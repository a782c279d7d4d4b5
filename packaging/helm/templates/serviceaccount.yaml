{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "troupe.serviceAccount" . }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{ include "troupe.labels" (list .) }}
  annotations: {{ include "troupe.annotations" (list . .Values.serviceAccount.annotations) }}
{{- end }}
