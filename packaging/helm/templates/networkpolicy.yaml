{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "troupe.metadata" (list . "") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "troupe.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2681}]
      from:
        - podSelector:
            matchLabels: {{- include "troupe.selector" . | nindent 14 }}
    - ports:
        {{- range include "troupe.clientPorts" . | fromYaml }}
        - port: {{ . }}
        {{- end }}
      {{- if not .Values.networkPolicy.allowExternal }}
      from:
        {{- if .Values.networkPolicy.allowSameNamespace }}
        - podSelector: {}
        {{- else }}
        - podSelector:
            matchLabels: {{- include "troupe.instance" . | nindent 14 }}
        - podSelector:
            matchLabels:
              {{ include "troupe.fullname" . }}-client: "true"
        {{- end }}
      {{- end }}
    {{- if .Values.metrics.enabled }}
    - ports: [{port: 9141}]
    {{- end }}
    {{- range .Values.networkPolicy.extraIngress }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
