# The values of Bitnami's etcd chart that ask for something that this chart would not do. templates/_bitnami.tpl rejects them, and
# `npm run generate -- docs` lists them in the manual.
#
#   paths         Bitnami's values. Each is rejected if it is set, unless one of the next three fields narrows that.
#   if            Only this value is rejected.
#   unless        This value is accepted.
#   unlessSameAs  The value at this path is accepted.
#   use           The replacement that the error names.
#   met           A condition in the template. A dependency accepts the value once the condition holds, because the parent may configure
#                 its clients from that value.

# A parent gives its clients a login only if Bitnami's switch is on, so the replacement depends on the installation.
useAuth: &useAuth
  alone: auth.enabled=true and auth.existingSecret
  dependency: auth.rbac.create=true
  standby: follow.authSecret

rows:
  - paths: [auth.rbac.create, auth.rbac.enabled, auth.rbac.rootPassword, auth.rbac.existingSecret]
    use: *useAuth
    met: hasAuth
  - paths: [auth.rbac.allowNoneAuthentication, allowNoneAuthentication]
    if: 'false'
    use: *useAuth
    met: hasAuth
  - paths: [auth.token.enabled, auth.token.type, auth.token.privateKey.existingSecret]
    use: auth.enabled and extraFlags.auth-token
    met: hasAuthToken
  - paths: [auth.client.secureTransport, auth.client.useAutoTLS, client.secureTransport, auth.tls.enabled]
    use: tls.client.mode
    met: hasClientTls
  - paths: [auth.client.existingSecret]
    use: tls.client.mode=secret and tls.client.existingSecret
    met: hasClientSecret
  - paths: [auth.client.enableAuthentication]
    use: tls.client.mode and tls.client.requireCertificate=true
    met: requiresCertificate
  - paths: [auth.peer.secureTransport, auth.peer.useAutoTLS, auth.peer.enableAuthentication, peer.secureTransport]
    use: tls.peer.mode, which is mutual TLS by default
  - paths: [auth.peer.existingSecret]
    use: tls.peer.mode=secret and tls.peer.existingSecret

  - paths: [networkPolicy.allowExternal]
    if: 'false'
    use: networkPolicy.clients
  - paths: [networkPolicy.allowExternal, networkPolicy.ingressNSMatchLabels, networkPolicy.ingressNSPodMatchLabels]
    use: networkPolicy.clients
    met: choosesClients
  - paths: [networkPolicy.extraIngress, networkPolicy.extraEgress]
    use: a NetworkPolicy in extraObjects
    met: hasNoPolicy
  - paths: [networkPolicy.allowExternalEgress]
    if: 'false'
    use: a NetworkPolicy in extraObjects
    met: hasNoPolicy
  - paths:
      - service.clusterIP
      - service.loadBalancerIP
      - service.externalIPs
      - service.extraPorts
      - service.nodePorts.peer
      - service.nodePorts.metrics
      - service.clientPortNameOverride
      - service.peerPortNameOverride
      - service.headless.annotations
    use: a Service in extraObjects
  - paths: [service.sessionAffinity]
    unless: None
    use: a Service in extraObjects
  - paths: [service.nodePorts.client, service.nodePorts.clientPort]
    use: service.nodePort
    met: needsNoNodePort
  - paths: [service.enabled]
    if: 'false'
    use: service.type=ClusterIP, because the chart's Jobs need the Service
  - paths: [containerPorts.client]
    unless: '2379'
    use: service.clientPort
  - paths: [containerPorts.peer]
    unless: '2380'
    use: the fixed port 2380

  - paths: [configuration, existingConfigmap, configFileConfigMap, command, args, diagnosticMode.enabled]
    use: extraFlags, auth and tls
  - paths: [extraEnvVarsCM, extraEnvVarsSecret, envVarsConfigMap]
    use: envFrom, auth and tls
  - paths: [namespaceOverride]
    use: a release in that namespace, without namespaceOverride
    met: isInThatNamespace
  - paths: [podAffinityPreset]
    use: affinity.podAffinity
    met: hasAffinity
  - paths: [statefulset.replicaCount]
    unlessSameAs: replicaCount
    use: replicaCount
  - paths: [pdb.minAvailable]
    unless: 51%
    use: pdb.enabled, which lets one member be evicted at a time
    met: budgetAgrees
  - paths: [resourcesPreset]
    unless: none
    use: resources, with the preset none

  - paths: [persistence.selector, persistence.labels, persistence.existingClaim]
    use: persistence.storageClass and persistence.annotations
  - paths: [persistence.accessMode]
    unless: ReadWriteOnce
    use: persistence.accessModes
    met: hasAccessMode
  - paths: [extraVolumeClaimTemplates]
    use: extraVolumes
  - paths: [persistentVolumeClaimRetentionPolicy.whenDeleted]
    unlessSameAs: persistence.retention.whenDeleted
    use: persistence.retention.whenDeleted
    met: hasNoRetentionPolicy
  - paths: [persistentVolumeClaimRetentionPolicy.whenScaled]
    unless: Retain
    use: controller.pvcReclaim
    met: reclaimAgrees

  - paths: [podSecurityContext.enabled]
    if: 'false'
    use: openshift=on, which omits the user and group IDs
    met: omitsUser
  - paths: [global.compatibility.openshift.adaptSecurityContext]
    if: force
    use: openshift=on
    met: omitsUser
  - paths: [securityContext.enabled, securityContext.fsGroup]
    use: podSecurityContext
  - paths: [automountServiceAccountToken, serviceAccount.automountServiceAccountToken]
    use: a projected token in extraVolumes
  - paths: [serviceAccount.labels]
    use: commonLabels
  - paths: [sidecars, lifecycleHooks, shareProcessNamespace]
    use: extraContainers or initContainers
  - paths: [extraDeploy]
    use: extraObjects

  - paths: [disasterRecovery.enabled]
    use: backup.enabled=true
    met: hasBackup
  - paths: [disasterRecovery.pvc.existingClaim]
    use: backup.existingClaim
    met: backupClaimAgrees
  - paths: [disasterRecovery.pvc.storageClassName]
    unlessSameAs: backup.storageClass
    use: backup.storageClass
    met: asksNoBackup
  - paths: [disasterRecovery.pvc.size]
    unlessSameAs: backup.size
    use: backup.size
    met: asksNoBackup
  - paths: [disasterRecovery.cronjob.schedule]
    unlessSameAs: backup.schedule
    use: backup.schedule
    met: asksNoBackup
  - { paths: [disasterRecovery.cronjob.nodeSelector], use: jobNodeSelector, met: asksNoBackup }
  - { paths: [disasterRecovery.cronjob.tolerations], use: jobTolerations, met: asksNoBackup }
  - { paths: [disasterRecovery.cronjob.podAnnotations], use: jobPodAnnotations, met: asksNoBackup }
  - { paths: [disasterRecovery.cronjob.resources], use: backup.resources, met: asksNoBackup }
  - { paths: [disasterRecovery.cronjob.resourcesPreset], unless: none, use: backup.resources, met: asksNoBackup }
  - { paths: [disasterRecovery.cronjob.serviceAccountName], use: backup.serviceAccountName or serviceAccount.name, met: asksNoBackup }
  - paths: [startFromSnapshot.enabled]
    use: restore.from
    met: restores

  - paths: [defrag.enabled]
    use: defrag.schedule
    met: hasDefrag
  - { paths: [defrag.cronjob.nodeSelector], use: jobNodeSelector, met: asksNoDefrag }
  - { paths: [defrag.cronjob.tolerations], use: jobTolerations, met: asksNoDefrag }
  - { paths: [defrag.cronjob.podAnnotations], use: jobPodAnnotations, met: asksNoDefrag }
  - { paths: [defrag.cronjob.resources], use: backup.resources, met: asksNoDefrag }
  - { paths: [defrag.cronjob.resourcesPreset], unless: none, use: backup.resources, met: asksNoDefrag }
  - { paths: [defrag.cronjob.serviceAccountName], use: backup.serviceAccountName or serviceAccount.name, met: asksNoDefrag }
