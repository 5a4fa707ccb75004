// Each recording has a test file in this directory, so that Jest's workers share the replays.
import { replayHistory } from '../replay.ts';
import { histories } from '../topics.ts';

/** Declares a test for each topic that is recorded in `file`. */
export function testRecording(file) {
  for (const topic of histories.filter((history) => history.file === file))
    it(`the server answers as kube-apiserver does for ${topic.title}`, async () => {
      expect(await replayHistory(topic)).toEqual([]);
    }, 600_000);
}
