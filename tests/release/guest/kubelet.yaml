apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
authentication:
  x509: {clientCAFile: /node/api.pem}
  webhook: {enabled: false}
authorization: {mode: AlwaysAllow}
clusterDomain: cluster.local
clusterDNS: [10.78.0.1]
resolvConf: ""
# Less work for an emulated CPU. The interval at which mounted ConfigMaps change keeps its default, because scaling depends on it.
localStorageCapacityIsolation: false
volumeStatsAggPeriod: 1h
containerLogMonitorInterval: 10m
runtimeRequestTimeout: 10m
