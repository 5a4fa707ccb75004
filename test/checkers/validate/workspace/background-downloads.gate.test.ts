import { DownloadPendingError } from '../../../../checkers/validate/download-cache.ts';
import { BackgroundDownloads } from '../../../../checkers/validate/workspace/background-downloads.ts';
import { startBackend } from '../../../support/mock-servers/backend-server.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { until } from '../../../support/until.ts';

it('BackgroundDownloads keeps a timeout as its answer until a retry succeeds', async () => {
  const [server, clock] = [await startBackend(), new SteppedClock()];
  const url = `http://127.0.0.1:${server.port}/a.json`;
  let results = 0;
  const downloads = new BackgroundDownloads(() => results++, clock);
  server.handle = () => undefined;
  await expect(downloads.get(url)).rejects.toThrow(DownloadPendingError);
  await until(() => server.requests.length === 1);
  clock.advance(30_000);
  await until(() => results === 1);
  await expect(downloads.get(url)).rejects.toThrow('no response within 30 s');
  expect(clock.timerCount).toBe(0);

  server.handle = (_, response) => response.end('{}');
  clock.advance(60_000);
  await expect(downloads.get(url)).rejects.toThrow('no response within 30 s');
  await until(() => results === 2);
  expect(String(await downloads.get(url))).toBe('{}');
  expect(server.requests).toHaveLength(2);
});
