// Tests permissions that change while a viewer is connected.
import { expect, it } from '@jest/globals';
import { Sight } from '../../../apiserver/console/viewer-permissions.js';
import { ManualClock } from '../../store/state/manual-clock.js';

const ada = { name: 'ada', uid: '', groups: [], extra: {} };
const resourceOf = () => ({ group: '', version: 'v1', plural: 'pods', namespace: 'default' });

it.each(['at once', 'later'])(
  'a revoked permission expires from the cache when the authorizer responds %s',
  async (when) => {
    const clock = new ManualClock();
    let allowed = true;
    const authorizer = {
      authorize: () => {
        const verdict = { allowed, reason: '' };
        return when === 'later' ? Promise.resolve(verdict) : verdict;
      },
    };
    const sight = new Sight({ authorizer, resourceOf }, () => clock.monotonic());
    const look = async (): Promise<boolean | undefined> => {
      sight.of(ada)?.('/registry/pods/default/web');
      await new Promise(setImmediate);
      return sight.of(ada)?.('/registry/pods/default/web');
    };
    expect(await look()).toBe(true);
    allowed = false;
    clock.advance(10_000);
    expect(await look()).toBe(false);
  },
);
