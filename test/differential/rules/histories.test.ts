import { expect, it } from '@jest/globals';
import { replayHistory } from './histories/replay.js';
import { histories } from './histories/topics.js';

for (const topic of histories.filter(({ quickCases }) => quickCases !== undefined))
  it(`the server answers as kube-apiserver does for a sample of ${topic.title}`, async () => {
    expect(await replayHistory(topic, topic.quickCases)).toEqual([]);
  }, 120_000);
