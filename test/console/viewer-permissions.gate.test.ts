// Tests permissions that change while a viewer is connected.
import { ViewerPermissions } from '../../console/viewer-permissions.ts';
import { ManualClock } from '../store/state/manual-clock.ts';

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
    const stream = new ViewerPermissions({ authorizer, resourceOf }, () => clock.monotonic());
    const canReadPod = async (): Promise<boolean | undefined> => {
      stream.keyFilter(ada)?.('/registry/pods/default/web');
      await new Promise(setImmediate);
      return stream.keyFilter(ada)?.('/registry/pods/default/web');
    };
    expect(await canReadPod()).toBe(true);
    allowed = false;
    clock.advance(10_000);
    expect(await canReadPod()).toBe(false);
  },
);
