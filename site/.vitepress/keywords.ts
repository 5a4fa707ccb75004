/**
 * The words that readers search a section by, where the section has other words: symptoms, and the
 * terms and errors of etcd, k3s, kind and envtest. A section gets a word only if it has the answer.
 */
export const keywords: Record<string, string> = {
  'apply-inspect-and-watch.html#apply-inspect-and-watch':
    'quick start quickstart tutorial getting started',
  'how-state-is-stored.html#compaction-and-410-gone': 'too old resource version',
  'install.html#requirements':
    'supported platform operating system arm64 aarch64 darwin mac apple silicon offline airgap internet',
  'install.html#install-the-command-with-npm': 'kubeconfig location merge autocomplete',
  'install.html#uninstall': 'remove completely cleanup',

  'back-up-and-restore.html#back-up-and-restore': 'backup disaster recovery',
  'back-up-and-restore.html#scheduled-snapshots':
    'automatic periodic snapshot backup cron retention',
  'back-up-and-restore.html#take-a-snapshot': 'manual verify save leader follower',
  'back-up-and-restore.html#send-a-backup-to-another-machine': 'offsite remote upload stream pipe',
  'back-up-and-restore.html#test-a-backup': 'rehearse verify dry run',
  'back-up-and-restore.html#restore-a-snapshot': 'migrate new machine',
  'back-up-and-restore.html#recover-from-a-damaged-file':
    'corrupt wal db crc checksum mismatch panic',
  'back-up-and-restore.html#move-to-etcd': 'migrate export',
  'back-up-and-restore.html#move-from-etcd': 'migrate import',
  'control-access.html#add-a-user-with-a-static-token': 'login bearer',
  'control-access.html#add-a-user-with-a-client-certificate': 'csr kubeconfig non-admin',
  'control-access.html#give-a-program-access': 'service account token',
  'control-access.html#authenticate-with-openid-connect': 'oidc sso keycloak dex',
  'explore-history.html#keep-more-history': 'auto compaction retention interval',
  'join-a-real-node.html#join-a-real-node': 'worker agent',
  'monitor-a-server.html#health-checks': 'liveness readiness probe unhealthy not ready',
  'monitor-a-server.html#metrics': 'prometheus scrape',

  'run-a-cluster.html#run-a-cluster': 'high availability multiple masters fault tolerance',
  'run-a-cluster.html#run-on-several-machines':
    'high availability two nodes firewall ports advertise private public IP interface join token',
  'run-a-cluster.html#add-a-load-balancer': 'vip failover',
  'run-a-cluster.html#add-or-replace-a-member':
    'remove node master scale rejoin learner change IP address list shows only itself',
  'run-a-cluster.html#distant-members-and-slow-disks':
    'latency datacenter region wan tuning heartbeat election timeout',
  'run-a-cluster.html#recover-from-the-loss-of-quorum':
    'quorum lost no leader majority down force-new-cluster cluster-reset',
  'run-a-cluster.html#recover-from-members-with-different-data':
    'inconsistent inconsistency diverged split brain corrupt',
  'run-a-server.html#run-a-server':
    'single standalone configuration file options arguments flags environment',
  'run-a-server.html#change-the-port-or-the-data-directory': 'persist location path NFS',
  'run-a-server.html#start-afresh': 'reset wipe clean',
  'run-a-server.html#accept-remote-clients':
    'remote access connect outside another machine expose listen SAN certSANs hostname domain',
  'run-a-server.html#run-under-systemd': 'reboot boot autostart daemon hardening non-root',
  'run-a-server.html#run-in-a-container': 'docker podman compose non-root rootless',
  'run-a-server.html#size-the-memory': 'hardware requirements usage consumption OOM',
  'run-a-server.html#shutdown': 'stop graceful power off outage',
  'run-a-server.html#certificate-renewal': 'rotate expired expiry validity',
  'run-a-server.html#controllers': 'disable garbage collection owner reference cascade',

  'test-in-any-language.html#the-request-log': 'find failed rejected denied',
  'test-in-go.html#test-in-go-with-envtest':
    'controller-runtime kubebuilder ginkgo setup-envtest timeout waiting for process leftover left running',
  'test-in-javascript.html#isolate-tests': 'parallel cleanup',
  'test-in-javascript.html#write-a-first-controller-test': 'install CRD',
  'test-in-javascript.html#test-webhooks': 'validating mutating local host failed calling webhook',

  'troubleshoot.html#the-server-does-not-start-or-stops':
    'failed start join crash address already in use cluster ID mismatch',
  'troubleshoot.html#a-request-fails':
    'connection refused unable to connect x509 invalid certificate unauthorized',
  'troubleshoot.html#requests-get-429': 'rate limit throttling',
  'troubleshoot.html#an-object-is-stuck':
    'pods pending not created scheduled deployment never ready available terminating finalizer',
  'troubleshoot.html#the-store-is-full': 'quota nospace alarm database space exceeded',
  'troubleshoot.html#the-heap-is-full': 'out of memory OOM',
  'troubleshoot.html#the-disk-is-full': 'no space left on device ENOSPC',
  'troubleshoot.html#the-store-is-slow-or-stalled':
    'frequent leader elections unstable timeout deadline exceeded took too long latency high CPU load overloaded iowait',
  'troubleshoot.html#the-database-file-does-not-shrink':
    'size grows increasing large reclaim disk space defrag',
  'upgrade-frontdesk.html#upgrade-a-single-server': 'update downgrade',
  'upgrade-frontdesk.html#rollback-of-a-cluster': 'downgrade revert',
  'work-with-etcd.html#enable-the-etcd-api': 'etcdctl embedded',
  'use-the-console.html#attach-the-console-to-a-server': 'dashboard gui web ui browser',

  'compatibility.html#choose-a-release': 'specify kubernetes version',
  'compatibility.html#feature-gates-and-api-versions': 'alpha beta',
  'compatibility.html#admission-plugins': 'pod security',
  'limits.html#requests-and-objects': 'maximum size too large',
  'limits.html#connections': 'maximum watchers clients too many open files',
  'security.html#encrypt-data-at-rest': 'rotate encryption',
  'security.html#replace-a-compromised-key': 'rotate revoke kubeconfig',
  'simulated-workloads.html#what-is-simulated': 'loadbalancer ingress pvc storage hpa scheduler',
};
