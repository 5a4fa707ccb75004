import { experimentTitles } from '../../lessons/experiment-titles.ts';
import { election, emptyLogs, type Experiment } from './experiment.ts';

export const emptyEntry: Experiment = {
  name: 'empty-entry',
  title: experimentTitles['empty-entry'],
  introduction:
    'A new leader has every committed entry, but it may not know which of its entries those are. Here S1 leads, and all three members have applied the write x=1.',
  logs: emptyLogs(3),
  term: 0,
  setup: ['timeout 1', 'stabilize', 'write 1', 'stabilize'],
  steps: [
    {
      action: 'Give S1 the write x=2, and deliver it and both replies.',
      commands: ['write 1', 'deliver', 'deliver'],
      result:
        'S1 commits entry 3 and can report success to the client, but the followers do not know that yet.',
    },
    {
      action: 'Crash S1, drop its messages, and elect S2.',
      commands: ['crash 1', 'drop', ...election(2)],
      result:
        'S2 leads and has appended an empty entry 4, but its value is still x=1, so it must not answer a read.',
    },
    {
      action:
        'Drop the empty entry, as if there were none, and let S2 learn after a heartbeat that S3 has entry 3.',
      prediction: {
        question: 'Does S2 commit x=2?',
        choices: ['Yes, a majority has it.', 'No.'],
        answer: 1,
      },
      commands: ['drop', 'heartbeat 2', 'deliver', 'deliver', 'deliver', 'deliver'],
      result:
        'The current-term rule (figure 8) requires an entry of term 2, so without the empty one, reads would wait until some client writes.',
    },
    {
      action: 'Deliver the empty entry, which S2 has sent again, and all that follows.',
      commands: ['stabilize'],
      result:
        'A majority has an entry of term 2, which commits entry 3 with it, and S2 can answer reads with x=2.',
      goal: 'The new leader commits its predecessor’s entry 3 without another write.',
    },
  ],
  recap:
    'The empty entry, which the paper calls a no-op, gives a new leader an entry of its own term at once. Committing it commits everything that the leader inherited (section 8).',
};
