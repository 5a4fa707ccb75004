import { exists, isAbsent } from './conditions.ts';
import type { Lesson } from './lesson.ts';
import { links } from './links.ts';
import { created, deleted, readKey, request, responded } from './results.ts';

export const whatIsStored: Lesson = {
  title: 'What is stored',
  minutes: 2,
  focus: 'store',
  goal: 'Find out where Kubernetes keeps an object.',
  introduction: `Kubernetes runs containers on a group of machines, called a cluster. You describe what you want as objects, and \`kubectl\` sends them to the API server, the HTTP server in front of the cluster’s data. The API server saves them in a key-value store, a database that finds each value by a name, its key. In most clusters that store is [etcd](${links.etcd}).`,
  steps: [
    {
      instruction: `Start with a read. List the [namespaces](${links.namespace}), the named groups that objects are organized in.`,
      command: 'kubectl get namespaces',
      result: [responded(200, request('list', 'namespaces'))],
      explanation:
        'Each namespace is one key in the store. frontdesk creates these four in one write, so they share a number, the revision. kube-apiserver writes each separately. A read changes nothing. Commands use the namespace `default`, unless you add `-n NAME`.',
    },
    {
      instruction: `Create a [ConfigMap](${links.configMap}), an object that holds configuration data. In the console, look at the key-value store, which has one row per key.`,
      command: 'kubectl create configmap notes --from-literal=day=monday',
      requires: [isAbsent('configmaps/notes')],
      result: [created('configmaps/notes')],
      explanation:
        'The object is stored under one key: `/registry/configmaps/default/notes`. After the prefix come the resource (the type of object), the namespace and the name. The dot on its row is your write.',
    },
    {
      instruction: 'Read the key from the store.',
      command: 'frontdesk inspect /registry/configmaps/default/notes -o pretty',
      requires: [exists('configmaps/notes')],
      result: [readKey('configmaps/notes')],
      explanation: `The value is the object as JSON. \`-o pretty\` shows it as YAML and without its \`managedFields\`, which a later lesson explains. The store numbers its changes, and each number is a [revision](${links.revision}). \`create_revision\` is the revision that created this key, \`mod_revision\` is the revision that last modified it, and \`version\` counts the writes to it. One counter serves all keys, including the API server’s own, so your revisions may skip numbers.`,
      etcdctl: {
        purpose: 'The client of etcd, etcdctl, reads the same key:',
        command: 'etcdctl get /registry/configmaps/default/notes',
      },
    },
    {
      instruction: 'Delete the ConfigMap.',
      prediction: {
        question: 'Can you still read the ConfigMap’s old value from the store afterwards?',
        choices: ['Yes, at an earlier revision.', 'No, it is erased.'],
        answer: 0,
      },
      command: 'kubectl delete configmap notes',
      requires: [exists('configmaps/notes')],
      result: [deleted('configmaps/notes')],
      explanation:
        'The key is deleted, but the store keeps its history. Drag the console’s timeline to the right to see the key at an earlier revision.',
      etcdctl: {
        purpose:
          'The store also deletes a key when its lease expires, which is how Kubernetes removes old Events. After six seconds, this finds no key:',
        command:
          "etcdctl put tmp hi --lease=$(etcdctl lease grant 3 | cut -d' ' -f2); sleep 6; etcdctl get tmp",
      },
    },
  ],
  recap:
    'Clients talk to the API server, which stores each object under one key. Each change to the store gets a revision.',
  realCluster:
    'The API server (kube-apiserver) and etcd are separate programs, and you read keys with `etcdctl get`. Built-in objects are stored as Protobuf, a binary format, so `etcdctl get` prints them only partly readable. A few keys also differ: Nodes are under `/registry/minions/`, and Services under `/registry/services/specs/`. frontdesk combines the API server and an etcd-compatible store in one program.',
  abort: 'kubectl delete configmap notes --ignore-not-found',
};
