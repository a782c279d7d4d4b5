{{- /*
Members are removed before their pods stop, and added after their pods have started.
Only an upgrade that shrinks has the first hook, so that any other upgrade can repair an ensemble that is down. A rollback runs the hooks
that were stored with its target, which cannot know the present size.
An install may meet the volumes of an earlier release of another size. A restore or a mirror may take longer than Helm waits.
*/}}
{{- $present := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "troupe.fullname" .) }}
{{- $shrinks := or .Values.scaling.alwaysRemoveFirst (gt (dig "spec" "replicas" 0 $present | int) (int .Values.replicaCount)) }}
{{- $before := print "pre-rollback" ($shrinks | ternary ",pre-upgrade" "") }}
{{- $after := print "post-upgrade,post-rollback" (or (.Values.restore).from (.Values.mirror).servers | empty | ternary ",post-install" "") }}
{{- $tls := .Values.service.disableBaseClientPort }}
{{- $port := $tls | ternary ":3181" ":2181" }}
{{- $secrets := pick (include "troupe.secrets" . | fromYaml) "peer" ($tls | ternary "client-tls" "peer") }}
{{- range $job, $events := dict "shrink" $before "sync" $after }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "troupe.metadata" (list $ (print "-" $job)) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $events }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  # A job that outlives its Helm command could undo a later change.
  backoffLimit: 0
  activeDeadlineSeconds: {{ add $.Values.scaling.timeoutSeconds 15 }}
  template:
    metadata:
      labels: {{ include "troupe.labels" (list $ (dict "app.kubernetes.io/component" "membership") $.Values.scaling.podLabels) }}
      annotations: {{ include "troupe.strings" $.Values.scaling.podAnnotations }}
    spec:
      {{- include "troupe.pod" (list $ $secrets) | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: sync
          {{- include "troupe.container" (list $ $secrets) | nindent 10 }}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {cpu: 500m, memory: 128Mi}
          args:
            - sync
            - --server={{ include "troupe.hosts" $ | replace " " (print $port ",") }}{{ $port }}
            - {{ include "troupe.members" $ | print "--set=members=" | quote }}
            - --wait={{ int $.Values.scaling.timeoutSeconds }}
            {{- if eq $job "shrink" }}
            - --remove-only
            {{- end }}
{{- end }}
