# The settings of ZooKeeper services in public compose files and `docker run` commands, with this test's names, paths and passwords.
# Some have the health check or the command of another file. All keys but these are Compose's:
#   servers  their number, if not 1; {n} stands for a server's id
#   config   lines that `troupe node --print-config` must have
#   needs    the part of the error that says what else than the image's name must change
# The image troupe:root is the variant that starts as root.

bitnami-anonymous:
  environment: {ALLOW_ANONYMOUS_LOGIN: "yes"}
  config: [client-port = 2181]
bitnami-auth-off:
  environment: {ALLOW_ANONYMOUS_LOGIN: "yes", ZOO_ENABLE_AUTH: "no"}
  volumes: ["data{n}:/bitnami/zookeeper"]
  config: [sync-timeout = 10s]
bitnami-auth-without-users:
  environment: {ZOO_ENABLE_AUTH: "yes"}
  needs: ZOO_ENABLE_AUTH protects nothing without users
bitnami-solr:
  environment: {ZOO_SERVER_ID: "1", ALLOW_ANONYMOUS_LOGIN: "yes", ZOO_4LW_COMMANDS_WHITELIST: "srvr,mntr,conf,ruok", BITNAMI_DEBUG: "true"}
  healthcheck: {test: "nc -z localhost 2181 || exit -1"}
  config: ['four-letter-words = ["srvr", "mntr", "conf", "ruok"]']
bitnami-metrics:
  user: root
  environment: {ZOO_SERVER_ID: "1", ALLOW_ANONYMOUS_LOGIN: "yes", ZOO_AUTOPURGE_INTERVAL: "1", ZOO_ENABLE_PROMETHEUS_METRICS: "yes",
                ZOO_PROMETHEUS_METRICS_PORT_NUMBER: "9141"}
  volumes: ["data{n}:/bitnami/zookeeper"]
  healthcheck: {test: "curl -s -m 2 http://localhost:8080/commands/ruok | grep error | grep null"}
  config: [metrics-port = 9141]
bitnami-ruok:
  environment: {ALLOW_ANONYMOUS_LOGIN: "yes", ZOO_ENABLE_PROMETHEUS_METRICS: "no"}
  volumes: ["data{n}:/bitnami/zookeeper"]
  healthcheck: {test: [CMD, bash, -c, "echo ruok | nc localhost 2181 | grep imok"]}
  config: [metrics-port = 0]
bitnami-tls-and-logins:
  servers: 3
  user: root
  environment:
    ZOO_SERVER_ID: "{n}"
    ZOO_SERVERS: zoo1:2888:3888,zoo2:2888:3888,zoo3:2888:3888
    ZOO_ENABLE_AUTH: "True"
    ZOO_SERVER_USERS: ann
    ZOO_SERVER_PASSWORDS: hunter2
    ZOO_TLS_CLIENT_ENABLE: "True"
    ZOO_TLS_PORT_NUMBER: "3181"
    ZOO_TLS_CLIENT_KEYSTORE_FILE: /certs/zoo{n}.p12
    ZOO_TLS_CLIENT_KEYSTORE_PASSWORD: hunter2
    ZOO_TLS_CLIENT_TRUSTSTORE_FILE: /certs/ca.p12
    ZOO_TLS_CLIENT_TRUSTSTORE_PASSWORD: hunter2
    ZOO_TLS_QUORUM_ENABLE: "True"
    ZOO_TLS_QUORUM_KEYSTORE_FILE: /certs/zoo{n}.p12
    ZOO_TLS_QUORUM_KEYSTORE_PASSWORD: hunter2
    ZOO_TLS_QUORUM_TRUSTSTORE_FILE: /certs/ca.p12
    ZOO_TLS_QUORUM_TRUSTSTORE_PASSWORD: hunter2
  volumes: ["data{n}:/bitnami/zookeeper"]
  config: [secure-client-port = 3181, client-port = 2181, 'peer-tls-certificate = "/certs/zoo1.p12"', 'peer-tls-ca = "/certs/ca.p12"']
bitnami-tls-and-java-agent:
  environment: {ZOO_SERVER_ID: "1", ALLOW_ANONYMOUS_LOGIN: "yes", ZOO_SERVERS: "0.0.0.0:2888:3888", ZOO_TLS_CLIENT_ENABLE: "true",
                ZOO_TLS_CLIENT_KEYSTORE_FILE: /certs/zoo1.p12, ZOO_TLS_CLIENT_KEYSTORE_PASSWORD: hunter2,
                ZOO_TLS_CLIENT_TRUSTSTORE_FILE: /certs/ca.p12, ZOO_TLS_CLIENT_TRUSTSTORE_PASSWORD: hunter2,
                JVMFLAGS: "-javaagent:/agent.jar=10001:/agent.yml", JMXPORT: "5555"}
  volumes: ["data{n}:/bitnami/zookeeper"]
  healthcheck: {test: [CMD, /opt/bitnami/scripts/zookeeper/healthcheck.sh]}
  config: [secure-client-port = 3181, 'tls-certificate = "/certs/zoo1.p12"']
bitnami-client-certificates:  # The original also has ZOO_ENABLE_AUTH without users.
  environment: {ZOO_TLS_CLIENT_ENABLE: "true", ZOO_TLS_PORT_NUMBER: "2182", ZOO_TLS_CLIENT_AUTH: need,
                ZOO_TLS_CLIENT_KEYSTORE_FILE: /certs/zoo1.p12, ZOO_TLS_CLIENT_KEYSTORE_PASSWORD: hunter2,
                ZOO_TLS_CLIENT_TRUSTSTORE_FILE: /certs/ca.p12, ZOO_TLS_CLIENT_TRUSTSTORE_PASSWORD: hunter2}
  healthcheck: {test: [CMD, /opt/bitnami/zookeeper/bin/zkServer.sh, status]}
  config: [secure-client-port = 2182, 'tls-ca = "/certs/ca.p12"']

confluent-long-tick:
  environment: {ZOOKEEPER_SERVER_ID: "1", ZOOKEEPER_CLIENT_PORT: "2181", ZOOKEEPER_TICK_TIME: "3600000", KAFKA_HEAP_OPTS: -Xmx512m,
                ZOOKEEPER_MAX_CLIENT_CNXNS: "20000", ZOOKEEPER_SESSION_TIMEOUT_MS: "7200000", ZOOKEEPER_LOG4J_ROOT_LOGLEVEL: ERROR}
  needs: "'tick' must be a duration in whole milliseconds from 10ms to 60s"
confluent-log-level:
  environment: {ZOOKEEPER_SERVER_ID: "1", ZOOKEEPER_CLIENT_PORT: "2181", ZOOKEEPER_TICK_TIME: "2000", KAFKA_HEAP_OPTS: -Xmx20g,
                ZOOKEEPER_MAX_CLIENT_CNXNS: "40000", ZOOKEEPER_LOG4J_LOGGERS: zookeeper=ERROR, ZOOKEEPER_LOG4J_ROOT_LOGLEVEL: ERROR}
  config: ['log-level = "error"', max-client-connections = 40000]
confluent-nc:
  environment: {ZOOKEEPER_SERVER_ID: "1", ZOOKEEPER_CLIENT_PORT: "2181", ZOOKEEPER_SSL_ENABLED: "false", ZOOKEEPER_TICK_TIME: "2000"}
  healthcheck: {test: [CMD, nc, -z, localhost, "2181"]}
  config: [tick = 2s]
confluent-cub:
  environment: {ZOOKEEPER_CLIENT_PORT: "2181", ZOOKEEPER_TICK_TIME: "2000"}
  command: [bash, -c, /etc/confluent/docker/run]
  healthcheck: {test: "cub zk-ready localhost:2181 30"}
  config: [tick = 2s]
confluent-shell:
  environment: {ZOOKEEPER_CLIENT_PORT: "2181", ZOOKEEPER_TICK_TIME: "2000", KAFKA_HEAP_OPTS: -Xmx256M}
  healthcheck: {test: [CMD, zookeeper-shell, "localhost:2181", ls, /]}
  config: [tick = 2s]
confluent-ensemble-with-jaas:
  servers: 3
  environment:
    ZOOKEEPER_SERVER_ID: "{n}"
    ZOOKEEPER_CLIENT_PORT: "2188"
    ZOOKEEPER_SERVERS: zoo1:2888:3888;zoo2:2888:3888;zoo3:2888:3888
    KAFKA_OPTS: -Djava.security.auth.login.config=/certs/jaas.conf -DrequireClientAuthScheme=sasl -Dquorum.auth.enableSasl=true
      -Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
    KAFKA_JMX_PORT: "9999"
  config: [client-port = 2188, 'sasl-users = "/certs/jaas.conf"']
confluent-tls-port-without-a-key:
  environment: {ZOOKEEPER_CLIENT_PORT: "2181", ZOOKEEPER_SECURE_CLIENT_PORT: "2182", ZOOKEEPER_AUTH_PROVIDER: sasl,
                KAFKA_OPTS: -Djava.security.auth.login.config=/certs/jaas.conf}
  needs: ssl.keyStore.location

official-solr-ensemble:
  servers: 3
  environment: {ZOO_MY_ID: "{n}", ZOO_4LW_COMMANDS_WHITELIST: "mntr,conf,ruok",
                ZOO_SERVERS: "server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181"}
  config: ['four-letter-words = ["mntr", "conf", "ruok", "srvr"]']
official-volumes:
  environment: {ZOO_4LW_COMMANDS_WHITELIST: "mntr,conf,ruok"}
  volumes: ["data{n}:/data", "log{n}:/datalog"]
  config: ['data-dir = "/data/troupe"']
official-new-host-folders:
  image: troupe:root
  environment: {ZOOKEEPER_CLIENT_PORT: "2181", ZOOKEEPER_TICK_TIME: "2000"}
  volumes: ["./demo/zookeeper/data:/data", "./demo/zookeeper/datalog:/datalog"]
  config: ['data-dir = "/data/troupe"']
official-ensemble-in-memory:
  servers: 3
  image: troupe:root
  environment: {ZOO_MY_ID: "{n}", ZOO_TICK_TIME: "500", JVMFLAGS: -Dzookeeper.forceSync=no,
                ZOO_SERVERS: "server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181"}
  tmpfs: [/data, /datalog]
  config: ['data-dir = "/data/troupe"', tick = 500ms]
official-any-address:
  environment: {ZOO_MY_ID: "1", ZOO_SERVERS: "server.1=0.0.0.0:2888:3888;2181"}
  config: [client-port = 2181]
official-other-port:
  environment: {ZOO_MY_ID: "1", ZOO_SERVERS: "server.1=zoo1:2888:3888;2182"}
  config: [client-port = 2182]
official-flags:
  environment: {ZOO_MY_ID: "1", ZOO_SERVERS: "server.1=zoo1:2888:3888:participant;2181",
                JVMFLAGS: "-Djute.maxbuffer=2097152 -Dzookeeper.4lw.commands.whitelist=mntr,conf,ruok"}
  volumes: ["data{n}:/data"]
  config: ['max-request-size = "2MiB"']
official-metrics:
  environment:
    ZOO_MY_ID: "1"
    ZOO_SERVERS: server.1=zoo1:2888:3888;2181
    ZOO_4LW_COMMANDS_WHITELIST: mntr, conf, ruok
    ZOO_CFG_EXTRA: metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider metricsProvider.httpPort=7000
      metricsProvider.exportJvmInfo=true
    ZOO_LOG_DIR: /logs
  volumes: ["data{n}:/data", "log{n}:/datalog", "text{n}:/logs"]
  config: [metrics-port = 7000]
official-superuser:
  environment: {SERVER_JVMFLAGS: "-Dzookeeper.DigestAuthenticationProvider.superDigest=super:AAAAAAAAAAAAAAAAAAAAAAAAAAA= -Dzookeeper.enableEagerACLCheck=true"}
  healthcheck: {test: [CMD, ./bin/zkServer.sh, status]}
  config: [client-port = 2181]
