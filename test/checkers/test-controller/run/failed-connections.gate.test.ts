import { Command } from '../../../../checkers/command.ts';
import { probeSandbox, sandboxCommand } from '../../../../checkers/test-controller/pod/sandbox.ts';
import { countFailedConnections } from '../../../../checkers/test-controller/run/failed-connections.ts';
import { itNeeding } from '../../../support/needing.ts';

const itInSandbox = itNeeding('a working bwrap', (await probeSandbox()).isAvailable);

itInSandbox("countFailedConnections counts only the sandbox's unanswered DNS queries", async () => {
  const script = `
    const resolver = new dns.Resolver({ tries: 1 });
    resolver.setServers(['127.0.0.1']);
    resolver.resolve4('db.default.svc', () => console.log('failed'));
    setInterval(() => {}, 1000);`;
  const sandbox = sandboxCommand({ mounts: [], mentions: [process.execPath, process.cwd()] });
  let onLine;
  const firstLine = new Promise((resolve) => (onLine = resolve));
  const command = new Command([...sandbox, process.execPath, '-e', script], {
    env: process.env,
    output: { type: 'lines', onLine },
  });
  try {
    expect(await firstLine).toBe('failed');
    expect(countFailedConnections(command.pid)).toBeGreaterThan(0);
  } finally {
    await command.kill();
  }
  expect(countFailedConnections(process.pid)).toBe(0);
});
