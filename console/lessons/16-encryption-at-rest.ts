import type { Lesson } from './lesson.js';
import { links } from './links.js';

const showBytes = 'frontdesk learn bytes /registry/secrets/default/bank';

export const encryptionAtRest: Lesson = {
  title: 'Encryption at rest',
  minutes: 4,
  focus: 'store',
  goal: 'Find out what stays readable after you enable encryption.',
  introduction: `With [encryption at rest](${links.encryption}), the API server encrypts a Secret before storing it. The store never has the encryption key.`,
  needs: 'members',
  steps: [
    {
      instruction: 'Create a Secret, save a backup, and show the stored bytes.',
      command: `kubectl create secret generic bank --from-literal=pin=314159 && frontdesk snapshot save old.db && ${showBytes}`,
      completesOn: { type: 'bytes-read' },
      explanation: '`MzE0MTU5` is the PIN in base64, which anyone can decode.',
    },
    {
      instruction: 'Enable encryption.',
      prediction: {
        question: 'Is the stored Secret encrypted afterwards?',
        choices: ['Yes.', 'No.'],
        answer: 1,
      },
      command: `frontdesk learn start-encryption && ${showBytes}`,
      completesOn: { type: 'bytes-read' },
      explanation: 'The bytes are unchanged. A Secret is encrypted only when it is written.',
    },
    {
      instruction: 'Write the Secret back.',
      command: `kubectl get secret bank -o json | kubectl replace -f - && ${showBytes}`,
      completesOn: { type: 'bytes-read' },
      explanation:
        'The object is unchanged, but the API server wrote it because it was not yet encrypted. A prefix names the algorithm and the encryption key. The earlier revision still shows the PIN.',
    },
    {
      instruction: 'Compact the history, and defragment to drop the freed pages.',
      command: `frontdesk learn compact && frontdesk learn defrag && ${showBytes}`,
      completesOn: { type: 'bytes-read' },
      explanation:
        'Only the encrypted revision is left. Old write-ahead log files can still hold the PIN.',
    },
    {
      instruction: 'Search the backup, and then ask the API server.',
      command: `grep -ao '"pin":"[^"]*"' old.db && kubectl get secret bank -o yaml | grep pin`,
      completesOn: { type: 'response', verb: 'get', plural: 'secrets', code: 200 },
      explanation:
        'Both show the PIN. The backup never changed, and the API server decrypts for authorized clients.',
    },
  ],
  recap:
    'Encryption protects only later writes. Rewrite every Secret, compact and defragment, and change the passwords that old backups contain.',
  realCluster:
    'Restart kube-apiserver with `--encryption-provider-config`, listing `identity` (no encryption) last to read old Secrets. `etcdctl get` shows Protobuf, where an unencrypted PIN is plain `314159`.',
  cleanup:
    'frontdesk learn stop-encryption; kubectl delete secret bank --ignore-not-found; rm -f old.db',
  undo: [{ type: 'storage', action: 'stop-encryption' }],
};
