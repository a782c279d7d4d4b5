{{- with .Values.tls.certManager.issuerRef }}
{{- $name := include "troupe.fullname" $ }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "troupe.metadata" (dict "root" $) | nindent 2 }}
spec:
  secretName: {{ $name }}-tls
  issuerRef: {{ toJson . }}
  commonName: {{ quote $name }}
  privateKey: {algorithm: ECDSA}
  usages: [digital signature, server auth, client auth]
  dnsNames: {{- include "troupe.dnsNames" $ | nindent 4 }}
{{- end }}
