import { encryptionAtRest } from './16-encryption-at-rest.ts';
import {
  condition,
  encryptionIsOff,
  exists,
  hasHistory,
  isAbsent,
  isInSnapshot,
} from './conditions.ts';
import type { Lesson } from './lesson.ts';
import { links } from './links.ts';
import { created, deleted, readKey, reported, typed } from './results.ts';

const login = 'secrets/login';

const isUnencrypted = condition(
  (cluster) => cluster.objectOf(login).summary !== 'encrypted',
  'The Secret was stored encrypted.',
);

export const secretsAtRest: Lesson = {
  title: 'Secrets in the store and in backups',
  minutes: 3,
  focus: 'store',
  goal: 'Find a password in the store and in a backup.',
  introduction: `A [Secret](${links.secret}) is an object for passwords and keys. The API server shows it only to authorized users. The store and its backups are not covered by that check.`,
  needs: 'members',
  steps: [
    {
      instruction: 'Create a Secret.',
      command: 'kubectl create secret generic login --from-literal=password=swordfish',
      requires: [encryptionIsOff, isAbsent(login)],
      result: [created(login)],
      explanation: 'Like any other object, it is one key in the store.',
    },
    {
      instruction: 'Read that key.',
      command: 'frontdesk inspect /registry/secrets/default/login -o pretty',
      requires: [exists(login), isUnencrypted],
      result: [readKey(login)],
      explanation:
        'The password is stored in base64, a way to write any bytes as text. In it, `swordfish` is `c3dvcmRmaXNo`.',
    },
    {
      instruction: 'Take the password from the stored value, and decode it.',
      command: 'echo c3dvcmRmaXNo | base64 -d',
      result: [typed],
      explanation:
        'You needed no encryption key to get `swordfish` back. base64 is not encryption.',
    },
    {
      instruction: 'Delete the Secret.',
      command: 'kubectl delete secret login',
      requires: [exists(login)],
      result: [deleted(login)],
      explanation: '`kubectl get` no longer finds it.',
    },
    {
      instruction: 'Save a backup now.',
      command: 'frontdesk snapshot save backup.db',
      requires: [isAbsent(login), hasHistory(login)],
      result: [reported('snapshot')],
      explanation: 'The file has the whole store, as it is after the deletion.',
    },
    {
      instruction: 'Search the file.',
      prediction: {
        question: 'Does the backup contain the password?',
        choices: ['No, it was deleted.', 'Yes, but encrypted.', 'Yes, as it was stored.'],
        answer: 2,
      },
      command: `grep -ao '"password":"[^"]*"' backup.db`,
      requires: [isAbsent(login), isUnencrypted, hasHistory(login), isInSnapshot(login, 'after')],
      result: [typed],
      explanation:
        'A snapshot includes the history since the last compaction. Reading the file takes no credentials and no running cluster.',
    },
  ],
  recap:
    'By default, access to the store, its disks or a backup is access to every Secret. Protect backups as you protect passwords.',
  realCluster: `By default, etcd holds the plain bytes \`swordfish\`, without even base64. The lesson “${encryptionAtRest.title}” encrypts them.`,
  cleanup: 'rm -f backup.db',
  abort: 'frontdesk learn stop-encryption; kubectl delete secret login --ignore-not-found',
};
