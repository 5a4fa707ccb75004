// Encodes the `confState` entry of the `meta` bucket (raftpb.ConfState as JSON), which etcd needs
// to read our backups. The JSON is built by hand because JSON.stringify cannot write 64-bit IDs.
import { Buffer } from 'node:buffer';
import type { MemberId, Membership } from './raft/message.js';
import type { TableWrite } from '../backend/backend.js';

const list = (ids: readonly MemberId[]): string => `[${ids.map((id) => id.toString()).join(',')}]`;

export function confStateRow({ voters, learners }: Membership): TableWrite {
  const learnersPart = learners.length === 0 ? '' : `,"learners":${list(learners)}`;
  return {
    table: 'meta',
    key: Buffer.from('confState'),
    value: Buffer.from(`{"voters":${list(voters)}${learnersPart},"auto_leave":false}`),
  };
}
