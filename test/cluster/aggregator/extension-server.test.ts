import { ExtensionServer } from '../../../cluster/aggregator/extension-server.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

it('an APIService with simulated endpoints stays simulated while its Service is missing', async () => {
  let service = { spec: { type: 'ExternalName', externalName: 'localhost' } };
  const services = { overrides: {}, service: () => service, simulated: { includes: () => true } };
  const clock = new SteppedClock();
  const spec = { service: { namespace: 'default', name: 'metrics', port: 443 } };
  const server = new ExtensionServer(spec, { clock, services, onChange: () => undefined });
  onTestFinished(() => server.stop());
  await server.checked;
  expect([server.result.reason, server.isSimulated]).toEqual(['SimulatedEndpoints', true]);

  service = undefined;
  for (let check = 1; check <= 3; check++) {
    await clock.settle(30_000);
    expect([server.result.reason, server.isSimulated]).toEqual(['ServiceNotFound', true]);
  }
});
