import { readFileSync } from 'node:fs';
import { replayHistory } from './histories/replay.ts';
import { histories, historiesByFile } from './histories/topics.ts';
import { directory } from './topics.ts';

for (const topic of histories.filter(({ quickCases }) => quickCases !== undefined))
  it(`the server answers as kube-apiserver does for a sample of ${topic.title}`, async () => {
    expect(await replayHistory(topic, topic.quickCases)).toEqual([]);
  }, 120_000);

it.each(Object.keys(historiesByFile))('a test file replays the recording %s', (file) => {
  const path = new URL(`histories/replays/${file}.gate.test.ts`, directory);
  expect(readFileSync(path, 'utf8')).toContain(`testRecording('${file}')`);
});
