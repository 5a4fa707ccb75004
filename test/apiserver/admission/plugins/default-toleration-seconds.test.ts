import { defaultTolerationSeconds } from '../../../../apiserver/admission/plugins/default-toleration-seconds.ts';
import { runAdmission } from './admit.ts';

const [notReady, unreachable] = ['not-ready', 'unreachable'].map((name) => ({
  key: `node.kubernetes.io/${name}`,
  operator: 'Exists',
  effect: 'NoExecute',
  tolerationSeconds: 300,
}));

it.each([
  [{}, []],
  [{ effect: 'NoExecute' }, []],
  [{ effect: 'NoSchedule' }, [notReady, unreachable]],
  [{ key: notReady.key }, [unreachable]],
])('a Pod that tolerates %j also gets %j', async (own, added) => {
  const tolerations = [{ key: 'other' }, own];
  for (const operation of ['CREATE', 'UPDATE']) {
    const { object } = await runAdmission(defaultTolerationSeconds(), `${operation} pods`, {
      object: { spec: { tolerations } },
    });
    expect(object.spec.tolerations).toEqual([...tolerations, ...added]);
  }
});
