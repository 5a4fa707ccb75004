// Encodes the `confState` entry of the `meta` bucket (raftpb.ConfState as JSON), which etcd needs
// to read our backups. The JSON is built by hand because JSON.stringify cannot write 64-bit IDs.
import { Buffer } from 'node:buffer';
import type { MemberId, Membership } from './raft/message.ts';
import type { BackendWrite } from '../backend/backend.ts';

const formatIds = (ids: readonly MemberId[]): string =>
  `[${ids.map((id) => id.toString()).join(',')}]`;

export function confStateWrite({ voters, learners }: Membership): BackendWrite {
  const learnersPart = learners.length === 0 ? '' : `,"learners":${formatIds(learners)}`;
  return {
    bucket: 'meta',
    key: Buffer.from('confState'),
    value: Buffer.from(`{"voters":${formatIds(voters)}${learnersPart},"auto_leave":false}`),
  };
}
