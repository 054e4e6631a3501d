apiVersion: v2
name: quorate
description: A consensus server for clients of etcd, ZooKeeper, Consul, Redis and Ethereum
type: application
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.25.0-0"
