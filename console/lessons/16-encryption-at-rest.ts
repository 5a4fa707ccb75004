import {
  condition,
  encryptionIsOff,
  exists,
  hasHistory,
  isAbsent,
  isCompacted,
  isInSnapshot,
} from './conditions.ts';
import type { Lesson } from './lesson.ts';
import { links } from './links.ts';
import {
  created,
  defragmented,
  reached,
  reported,
  request,
  responded,
  typed,
  wrote,
} from './results.ts';

const bank = 'secrets/bank';
const isPlain = exists(bank, { version: 1, summary: 'not shown here' });
const encrypted = { version: 2, summary: 'encrypted' };
const encryptionIsOn = condition(({ settings }) => settings.encrypts, 'Encryption is off.');

export const encryptionAtRest: Lesson = {
  title: 'Encryption at rest',
  minutes: 4,
  focus: 'store',
  goal: 'Find out what stays readable after you enable encryption.',
  introduction: `With [encryption at rest](${links.encryption}), the API server encrypts a Secret before storing it. The store never has the encryption key.`,
  needs: 'members',
  monitor: { type: 'bytes', key: '/registry/secrets/default/bank' },
  steps: [
    {
      instruction:
        'Create a Secret. The table at the bottom of the console shows its stored bytes.',
      command: 'kubectl create secret generic bank --from-literal=pin=314159',
      requires: [encryptionIsOff, isAbsent(bank)],
      result: [created(bank)],
      explanation:
        'The PIN is stored in base64, which anyone can decode. In it, 314159 is `MzE0MTU5`.',
    },
    {
      instruction: 'Save a backup.',
      command: 'frontdesk snapshot save old.db',
      requires: [isPlain],
      result: [reported('snapshot')],
      explanation: 'The file has the same bytes.',
    },
    {
      instruction: 'Enable encryption.',
      prediction: {
        question: 'Is the stored Secret encrypted afterwards?',
        choices: ['Yes.', 'No.'],
        answer: 1,
      },
      command: 'frontdesk learn start-encryption',
      requires: [encryptionIsOff, isPlain],
      result: [reported('storage', ({ action }) => action === 'start-encryption')],
      explanation: 'The bytes are unchanged. A Secret is encrypted only when it is written.',
    },
    {
      instruction: 'Write the Secret back.',
      command: 'kubectl get secret bank -o json | kubectl replace -f -',
      requires: [encryptionIsOn, isPlain, hasHistory(bank)],
      result: [wrote(bank, encrypted)],
      explanation:
        'The object is unchanged, but the API server wrote it because it was not yet encrypted. A prefix names the algorithm and the encryption key. The earlier revision still shows the PIN.',
    },
    {
      instruction: 'Compact the history.',
      command: 'frontdesk learn compact',
      requires: [exists(bank, encrypted), hasHistory(bank)],
      result: [reached(isCompacted(bank))],
      explanation:
        'Only the encrypted revision is left. The old bytes can still be in the file’s free pages.',
    },
    {
      instruction: 'Defragment, to drop those pages.',
      command: 'frontdesk learn defrag',
      requires: [exists(bank, encrypted), isCompacted(bank)],
      result: [defragmented],
      explanation:
        'The database no longer has the PIN. Old write-ahead log files can still hold it.',
    },
    {
      instruction: 'Search the backup.',
      command: 'grep -ao \'"pin":"[^"]*"\' old.db',
      requires: [isInSnapshot(bank, 'before')],
      result: [typed],
      explanation: 'The backup never changed, so it still shows the PIN.',
    },
    {
      instruction: 'Ask the API server.',
      command: 'kubectl get secret bank -o yaml',
      requires: [exists(bank, encrypted)],
      result: [responded(200, request('get', bank))],
      explanation: 'It shows the PIN too, because it decrypts for authorized clients.',
    },
  ],
  recap:
    'Encryption protects only later writes. Rewrite every Secret, compact and defragment, and change the passwords that old backups contain. On your own server, `frontdesk keys encrypt` does all but the last.',
  realCluster:
    'Restart kube-apiserver with `--encryption-provider-config`, listing `identity` (no encryption) last to read old Secrets. `etcdctl get` shows Protobuf, where an unencrypted PIN is plain `314159`.',
  cleanup:
    'frontdesk learn stop-encryption; kubectl delete secret bank --ignore-not-found; rm -f old.db',
};
