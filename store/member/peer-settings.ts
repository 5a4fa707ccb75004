// Asks the other members for the settings that they publish.
import type { PeerSettings } from '../cluster-operations.ts';
import { scaleToElection } from '../consensus/limits.ts';
import { StoreError } from '../errors.ts';
import type { BaseMemberDeps } from './member-deps.ts';

const timeoutMs = 2_000;

export function readPeerSettings({
  machine,
  replica,
  transport,
  options,
}: BaseMemberDeps): Promise<readonly PeerSettings[]> {
  const peers = machine.members.list().filter(({ id }) => id !== replica.identity.memberId);
  return Promise.all(
    peers.map(async ({ id, name }) => {
      try {
        const reply = await transport.request(
          id,
          { type: 'status' },
          scaleToElection(timeoutMs, options.electionMs),
        );
        return { id, name, settings: reply.type === 'status' ? reply.settings : undefined };
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        return { id, name, settings: undefined };
      }
    }),
  );
}
