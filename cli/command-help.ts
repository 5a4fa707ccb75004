// The examples and details in the help of each command. `try` and `test-controller` have theirs in
// their own directories. test/cli/command-help.full.test.ts runs every example.
import { flagGroups } from '../cluster/flags/parser/help-groups.ts';
import type { CommandHelp } from './command.ts';

const learnDetails = `While it runs, these subcommands control it from a terminal with the KUBECONFIG that it printed.
MEMBER is leader, follower or a name such as member-1.
  kill MEMBER...        End the member's process, as in a crash.
  pause MEMBER...       Suspend the member's process.
  cut-off MEMBER...     Drop the messages between the member and its peers.
  cut-off-at-write MEMBER
                        Cut the member off just before kubectl's next write enters the log.
  cut-link A B          Drop the messages between two members.
  heal-link A B         Let those messages pass again.
  partition MEMBER...   Cut the links between these members and the others.
  partition-at-write MEMBER...
                        Cut them at kubectl's next write.
  time-out MEMBER...    Make these members, or all "followers", start an election together.
  slow-disk MEMBER...   Add 400 ms to each of the member's log writes.
  limit-space           Defragment, and set a low quota that works as in etcd.
  heal [MEMBER...]      Undo these faults, by default for all members. Start a member that
                        etcdctl has added again. Without MEMBER, also undo hold, replace removed
                        members (erasing their stores), and remove added ones that cannot start.
  hold STAGE            Hold the next write before admission, transaction, disk or followers.
  release               Let a held write continue.
  compact               Discard the history before the current revision.
  space                 Print each member's file size, size in use and quota.
  defrag                Defragment each member's file.
  disarm                Clear the NOSPACE alarm.
  start-encryption      Encrypt Secrets when written, with an insecure example key.
  stop-encryption       Write them unencrypted again.
  bytes KEY             Print a key's last values as stored, shortened.
  restore FILE          Replace the cluster's data with a snapshot.
  start-controllers     Start the scheduler, the simulated kubelet and the workload controllers.
  stop-controllers      Stop them again.
  lag-watches           Delay watch events, so that the caches of clients are stale.
  stall-watches         Hold watch events until heal.
  read KEY              Read a key from each member's own copy (a serializable read).
  challenge NUMBER      Set up or reset a challenge. It can write files named challenge-NUMBER*.
  check                 Check whether that challenge is solved.
  link                  Print a new link to the console.`;

const createDetails = `KIND is one of these, each with its own flags:
  configmap        --from-literal, --from-file, --from-env-file
  deployment       --image, --replicas, --port
  namespace
  secret generic   --from-literal, --from-file, --from-env-file, --type
  secret tls       --cert, --key
  serviceaccount`;

export const commandHelp = {
  serve: {
    flagGroups,
    examples: [
      [
        'Keep the data in ./frontdesk-data, and serve the web console.',
        'frontdesk serve --console',
      ],
      [
        'Run Pods on three simulated nodes, in memory and on a free port.',
        'frontdesk serve --in-memory --secure-port=0 --simulated-nodes=3',
      ],
    ],
  },
  learn: {
    details: learnDetails,
    examples: [
      ['Start three members and the console.', 'frontdesk learn'],
      ['Cause a leader election.', 'frontdesk learn kill leader'],
      ['Bring the member back.', 'frontdesk learn heal'],
    ],
  },
  apply: {
    examples: [
      ['Create or update the objects in a directory.', 'frontdesk apply -f manifests/examples'],
      [
        'Validate a manifest, and store nothing.',
        'frontdesk apply -f manifests/examples/pod.yaml --dry-run=server',
      ],
      [
        'List the objects of earlier applies that are not in the directory.',
        'frontdesk apply -f manifests/examples --prune --all --dry-run=client',
      ],
    ],
  },
  get: {
    examples: [
      ['List the Pods and Services of all namespaces.', 'frontdesk get pods,services -A'],
      ['Print one object.', 'frontdesk get pod my-pod -o yaml'],
    ],
  },
  watch: {
    examples: [
      [
        'Print each change with its resourceVersion.',
        'frontdesk watch pods --show-resource-version',
      ],
      ['Resume after the resourceVersion 100.', 'frontdesk watch pods --resource-version 100'],
    ],
  },
  delete: {
    examples: [
      ['Delete an object, and wait until it is gone.', 'frontdesk delete pod my-pod'],
      ['Delete the objects of a manifest.', 'frontdesk delete -f manifests/examples/web.yaml'],
    ],
  },
  create: {
    details: createDetails,
    examples: [
      ['Create a ConfigMap.', 'frontdesk create configmap prices --from-literal=apple=1'],
      ['Create a Secret.', 'frontdesk create secret generic login --from-literal=password=s3cret'],
      [
        'Print a manifest to start from.',
        'frontdesk create deployment shop --image=nginx --dry-run=client -o yaml',
      ],
    ],
  },
  run: { examples: [['Create a Pod.', 'frontdesk run cache --image=redis --port=6379']] },
  label: {
    examples: [['Add one label and remove another.', 'frontdesk label pod cache tier=data run-']],
  },
  annotate: {
    examples: [['Set an annotation.', 'frontdesk annotate pod cache example.com/owner=shop']],
  },
  patch: {
    examples: [
      ['Change one value.', `frontdesk patch configmap prices -p '{"data":{"apple":"2"}}'`],
    ],
  },
  replace: {
    examples: [
      [
        'Edit an object, unless it changes in the meantime.',
        `frontdesk get configmap prices -o yaml | sed 's/apple/pear/' | frontdesk replace -f -`,
      ],
    ],
  },
  scale: { examples: [['Ask for three Pods.', 'frontdesk scale deployment/web --replicas=3']] },
  expose: {
    examples: [
      ['Give a Pod a Service with a node port.', 'frontdesk expose pod cache --type=NodePort'],
    ],
  },
  set: {
    examples: [
      ['Change the image of every container.', `frontdesk set image deployment/web '*=nginx:1.27'`],
    ],
  },
  edit: {
    details:
      'The editor is $KUBE_EDITOR, $EDITOR, or else vi or notepad. It opens again after an error.',
    examples: [['Edit a ConfigMap.', 'frontdesk edit configmap prices']],
  },
  rollout: {
    details: 'The workload is a Deployment, a DaemonSet or a StatefulSet.',
    examples: [
      [
        'Wait until the new Pods are available.',
        'frontdesk rollout status deployment/web --timeout=2m',
      ],
      ['List the revisions.', 'frontdesk rollout history deployment/web'],
      ['Return to the previous one.', 'frontdesk rollout undo deployment/web'],
    ],
  },
  wait: {
    examples: [
      ['Wait until a Pod is ready.', 'frontdesk wait --for=condition=Ready pod/cache'],
      [
        'Wait for a value.',
        `frontdesk wait --for=jsonpath='{.status.readyReplicas}'=3 deployment/web`,
      ],
    ],
  },
  diff: {
    details: `The exit code is 0 without a difference, 1 with one, and 2 after an error. The values of a Secret
are hidden.`,
    examples: [
      [
        'Check that the cluster matches a manifest.',
        'frontdesk diff -f manifests/examples/pod.yaml',
      ],
    ],
  },
  describe: {
    details: 'Every kind has the same layout. The values of a Secret are hidden.',
    examples: [['Describe a Deployment.', 'frontdesk describe deployment web']],
  },
  logs: {
    examples: [
      [
        'Print the last lines of one Pod of a Deployment.',
        'frontdesk logs deployment/web --tail=20',
      ],
    ],
  },
  explain: { examples: [['Describe a field.', 'frontdesk explain deployment.spec.strategy']] },
  'api-resources': {
    examples: [
      ['List the cluster-scoped resources.', 'frontdesk api-resources --namespaced=false'],
    ],
  },
  config: { examples: [['Show which context is in use.', 'frontdesk config current-context']] },
  'cluster-info': { examples: [['Show which server is in use.', 'frontdesk cluster-info']] },
  inspect: {
    examples: [
      [
        'List the keys of Pods with their revisions.',
        'frontdesk inspect /registry/pods/ --keys-only',
      ],
      ['Read a stored value.', 'frontdesk inspect pod/my-pod -o pretty'],
      ['List its earlier values.', 'frontdesk inspect --history /registry/pods/default/my-pod'],
    ],
  },
  at: {
    examples: [
      ['Let this shell read the cluster as it was at revision 100.', 'eval "$(frontdesk at 100)"'],
      ['Return to the present.', 'eval "$(frontdesk at now)"'],
    ],
  },
  log: { examples: [['Show the last five changes.', 'frontdesk log deployment/web --limit 5']] },
  blame: { examples: [['Find out who set the replicas.', 'frontdesk blame deployment/web']] },
  snapshot: {
    details:
      "`snapshot key` prints a recovery key once. Later snapshots carry the server's keys, sealed to it.\n" +
      '`snapshot restore` writes only the store, as etcdutl does. To bring back a server, use\n' +
      '`frontdesk recover`.',
    examples: [
      ['Create the recovery key.', 'frontdesk snapshot key >> recovery.key'],
      ['Save a snapshot.', 'frontdesk snapshot save backup.db'],
      ['Stream one to another program.', 'frontdesk snapshot save - | gzip > backup.db.gz'],
      [
        'Save one through the etcd API.',
        'frontdesk snapshot save backup.db --endpoints 127.0.0.1:2379',
      ],
      ['Verify it, and print its revision.', 'frontdesk snapshot status backup.db -w table'],
      [
        'Create a data directory from it.',
        'frontdesk snapshot restore backup.db --data-dir restored',
      ],
    ],
  },
  member: {
    details:
      "It needs an administrator's kubeconfig. `member remove NAME` refuses to end the quorum.\n" +
      '`member token` prints a token with which `frontdesk serve --join` adds or replaces members for\n' +
      "24 hours. It obtains the CA's key, so keep it as secret as the administrator's kubeconfig.",
    examples: [['Show each member, and how many more may fail.', 'frontdesk member list']],
  },
  keys: {
    details:
      '`keys encrypt` encrypts every Secret with a new key, and erases the earlier copies.\n' +
      '`keys replace` creates a new CA and new signing keys, which makes every certificate and token\n' +
      "invalid. The new kubeconfig is only in the members' data directories.\n" +
      "Both need an administrator's kubeconfig, and no restart. If one is interrupted, the cluster\n" +
      'finishes it.',
    examples: [['Show each key, and what depends on it.', 'frontdesk keys status']],
  },
  recover: {
    details:
      'Stop all members first. It keeps pki/, moves the old data aside inside the data directory,\n' +
      'and raises the revision, so that every client lists again. If it is interrupted, repeat it.',
    examples: [
      [
        'Continue from this member after the others are lost.',
        'frontdesk recover --data-dir frontdesk-data',
      ],
      ['Go back to a snapshot.', 'frontdesk recover --data-dir frontdesk-data --from backup.db'],
      [
        'Bring the cluster back on a new machine.',
        'frontdesk recover --data-dir new-data --from backup.db --recovery-key recovery.key',
      ],
    ],
  },
  open: { examples: [['Browse a snapshot with kubectl.', 'frontdesk open backup.db']] },
  etcd: {
    flagGroups,
    examples: [["Serve etcd's API on port 2379.", 'frontdesk etcd --data-dir store']],
  },
  apiserver: {
    flagGroups,
    examples: [
      ['Use an etcd on this machine.', 'frontdesk apiserver --etcd-servers http://127.0.0.1:2379'],
    ],
  },
  'kube-apiserver': {
    flagGroups,
    examples: [
      [
        'Use an etcd on this machine, and write a self-signed certificate to ./certs.',
        'frontdesk kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certs',
      ],
    ],
  },
  'envtest-assets': {
    details: 'Without DIR, the directory is in your user cache.',
    examples: [
      [
        'Let `go test` start frontdesk.',
        'export KUBEBUILDER_ASSETS=$(frontdesk envtest-assets --embedded-store)',
      ],
    ],
  },
  kubeconfig: {
    examples: [
      [
        'Write a kubeconfig for the user of a token.',
        'frontdesk kubeconfig --token s3cret > bob.yaml',
      ],
    ],
  },
  completion: {
    examples: [['Complete commands in this shell.', 'source <(frontdesk completion bash)']],
  },
  version: { examples: [] },
} satisfies Record<string, CommandHelp>;
