// Loses the leader during each write of a server's start.
import { isReadOnly, StoreError } from '../../../store/index.ts';
import { MemberStore } from '../../../store/member/member-store.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { configMap, crd } from '../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../support/servers/running-server.ts';

const firstKeyOf = ({ success: [op] }) => (op.type === 'txn' ? firstKeyOf(op.txn) : op.key);

/** Fails the first write of each key, as the loss of the leader does. Returns those keys. */
function failFirstWrites(isCommitted) {
  const keys = new Set();
  const { txn: write } = MemberStore.prototype;
  const spy = jest.spyOn(MemberStore.prototype, 'txn').mockImplementation(async function (txn) {
    const key = isReadOnly(txn) ? undefined : Buffer.from(firstKeyOf(txn)).toString();
    if (key === undefined || keys.has(key)) return write.call(this, txn);
    keys.add(key);
    if (isCommitted) await write.call(this, txn);
    throw new StoreError('timeout-leader-lost');
  });
  onTestFinished(() => spy.mockRestore());
  return keys;
}

it.each([true, false])(
  'a start repeats each write whose outcome is unknown (committed: %s)',
  async (isCommitted) => {
    const [port] = await freePorts(1);
    const failedKeys = failFirstWrites(isCommitted);
    const server = await TestServer.start(
      ['--in-memory=false', '--enable-aggregation', `--listen-peer-urls=http://127.0.0.1:${port}`],
      {
        log: () => undefined,
        initialObjects: { crds: [crd('widgets', 'Widget')], objects: [configMap('initial')] },
      },
    );
    onTestFinished(() => server.stop());
    const steps = ['.encryption', '.authorities', '.service-account-keys', '.front-proxy-cas'];
    for (const step of [...steps, 'namespaces/default', 'widgets', 'initial'])
      expect([...failedKeys].join()).toContain(step);
    expect((await server.api.get(`${configmaps}/initial`)).code).toBe(200);
    expect((await server.api.get('/apis/example.com/v1/widgets')).code).toBe(200);
  },
);
