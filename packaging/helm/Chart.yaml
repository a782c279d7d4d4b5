apiVersion: v2
name: troupe
description: A coordination service for ZooKeeper's clients
type: application
version: 0.12.0
appVersion: 0.12.0
keywords: [zookeeper]
