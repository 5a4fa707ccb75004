import { observeOurServer } from '../servers.ts';
import { auditTopics } from '../topics/audit.ts';
import { testRecording } from './test-recording.ts';

testRecording('audit');

// A comparison would pass if both servers disclosed a value.
it.each(['audit events at each level', 'audit events with seeded admission'])(
  "%s have a Secret's data only from the level Request on",
  async (title) => {
    const cases = await observeOurServer(auditTopics.find((topic) => topic.title === title));
    const disclosing = cases
      .filter(({ lines }) => lines.some((line) => line.startsWith('discloses')))
      .map(({ input }) => input);
    expect(disclosing).toContain('create, by Request');
    expect(
      disclosing.filter((input) => /by (None|Metadata)$|^get.*by Request$/.test(input)),
    ).toEqual([]);
  },
  120_000,
);
