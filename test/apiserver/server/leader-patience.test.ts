import { describe, expect, it } from '@jest/globals';
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import { LeaderPatience } from '../../../apiserver/server/storage-backend/no-leader-timeout.js';
import { toApiError } from '../../../apiserver/storage/store-errors.js';
import type { MemberInfo } from '../../../store/index.js';
import { SteppedClock } from '../../support/stepped-clock.js';

/** A cluster whose leader comes and goes as the test says. */
class Elections {
  hasLeader = true;
  unreachable: readonly MemberInfo[] = [];
  #listener: (leader: bigint) => void = () => undefined;

  onLeaderChange(listener: (leader: bigint) => void): () => void {
    this.#listener = listener;
    return () => undefined;
  }

  change(hasLeader: boolean): void {
    this.hasLeader = hasLeader;
    this.#listener(hasLeader ? 1n : 0n);
  }
}

const b: MemberInfo = {
  id: 2n,
  name: 'b',
  peerUrls: ['http://b:1'],
  clientUrls: [],
  isLearner: false,
};

/** What the client sees. */
const seen = (answer: Promise<unknown>): Promise<unknown> =>
  answer.catch((error: unknown) => {
    const made = toApiError(error);
    if (!(made instanceof ApiError)) throw error;
    return { code: made.code, message: made.message, details: made.details };
  });

describe('a cluster without a leader', () => {
  const gone = {
    code: 503,
    message: 'the store has no leader: cannot reach b (http://b:1)',
    details: undefined,
  };

  it('is waited for while it changes', async () => {
    const [elections, clock] = [new Elections(), new SteppedClock(0)];
    const patience = new LeaderPatience(elections, clock);
    elections.change(false);
    let answer: (text: string) => void = () => undefined;
    const asked = patience.ask(() => new Promise<string>((resolve) => (answer = resolve)));
    clock.advance(2_900);
    elections.change(true);
    clock.advance(10_000);
    answer('done');
    expect(await asked).toBe('done');
  });

  it('is told after three seconds to who waits and to who comes, with no word of trying again', async () => {
    const [elections, clock] = [new Elections(), new SteppedClock(0)];
    const patience = new LeaderPatience(elections, clock);
    elections.unreachable = [b];
    const waiting = seen(patience.ask(() => new Promise(() => undefined)));
    elections.change(false);
    clock.advance(1_000);
    elections.change(false); // another election in vain
    clock.advance(2_000);
    expect(await waiting).toEqual(gone);
    const later = (): Promise<unknown> => seen(patience.ask(() => Promise.resolve('answered')));
    expect(await later()).toEqual(gone);
    elections.change(true);
    expect(await later()).toBe('answered');
  });
});
