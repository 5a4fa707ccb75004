import { pemBlocks } from '../../apiserver/apimachinery/pem.ts';
import { certificateRequest } from '../support/certificates/certificate-request.ts';
import { cluster137 } from '../support/servers/cluster-137.ts';
import { DeferredTimerClock } from '../support/clocks/deferred-timer-clock.ts';
import { until } from '../support/until.ts';

const clock = new DeferredTimerClock();
// oxlint-disable-next-line frontdesk/deterministic -- The test's clock starts at the real time.
let nowMs = Math.floor(Date.now() / 1000) * 1000;
clock.now = () => nowMs;
const cluster = cluster137({ clock });

it('a PodCertificateRequest is deleted half an hour after its creation', async () => {
  const client = cluster().client();
  const [{ content }] = pemBlocks(atob(certificateRequest('a', 'b').request));
  const pod = { podName: 'p', podUID: 'u', nodeName: 'n', nodeUID: 'u' };
  const account = { serviceAccountName: 'a', serviceAccountUID: 'u' };
  const request = await client.create({
    apiVersion: 'certificates.k8s.io/v1',
    kind: 'PodCertificateRequest',
    metadata: { name: 'a', namespace: 'default' },
    spec: { signerName: 'example.com/s', stubPKCS10Request: content, ...pod, ...account },
  });
  const ttlMs = 30 * 60_000;
  await until(() => clock.holds(ttlMs));
  expect(await client.get(request)).toEqual(request);

  nowMs += ttlMs;
  clock.pass(ttlMs);
  await cluster().untilGone(request);
  await expect(client.get(request)).rejects.toMatchObject({ code: 404 });
});
