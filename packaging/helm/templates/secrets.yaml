{{- if not .Values.auth.peer.existingSecret }}
{{- $present := lookup "v1" "Secret" .Release.Namespace (print (include "troupe.fullname" .) "-peer") }}
apiVersion: v1
kind: Secret
metadata: {{- include "troupe.metadata" (list . "-peer") | nindent 2 }}
  # The secret leaves the manifest when auth.peer.existingSecret names it, but the pods still need it.
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false
# A new secret would lock each restarted node out. If `helm template` has made one, set auth.peer.existingSecret.
immutable: true
data:
  peer-secret: {{ dig "data" "peer-secret" (randAlphaNum 64 | b64enc) $present | quote }}
{{- end }}
{{- with include "troupe.jaas" . }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "troupe.metadata" (list $ "-users") | nindent 2 }}
data:
  jaas.conf: {{ b64enc . | quote }}
{{- end }}
