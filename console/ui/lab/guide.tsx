// The script of an experiment: the last step's result, the next step, and a picture of the goal.
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { pluralize } from '../../../runtime/text/pluralize.ts';
import { experiments } from '../../lab/experiments/experiments.ts';
import { replay } from '../../lab/position.ts';
import { links } from '../../lessons/links.ts';
import { Answer, markdown, Question } from '../components/lesson-step.tsx';
import { Button } from './buttons.tsx';
import type { ControlsProps } from './lab-controls.ts';
import type { PlayerProps } from './player.ts';

const definitions = {
  Member: 'One server. The leader takes the writes, and the followers copy its log.',
  'Log, entry': 'A member’s list of writes, and one item of it, with its index and its term.',
  'Empty entry': 'An entry without a write. Each new leader appends one.',
  Majority: 'A quorum: more than half of all members, counting those that are down in the total.',
  Term: 'A numbered period with at most one leader. A member that sees a later term joins it as a follower.',
  'Time out': 'Stop waiting for a leader, and become a candidate: ask for votes in the next term.',
  RequestVote: 'A member grants one vote in each term, and none if its own log is more up to date.',
  'More up to date': 'The last entry has a later term, or the same term and a higher index.',
  PreVote: 'Asks whether an election could be won. A real timer sends it first.',
  AppendEntries: 'The leader sends an entry, which the follower stores if it has the one before.',
  Heartbeat: 'The leader shows that it is up. A reply makes it ask about unconfirmed entries.',
  'Commit, apply': 'A committed entry is final. Each member then applies it, which here sets x.',
  'Current-term rule':
    'A leader commits only when a majority has an entry of its own term. That commits the earlier entries too.',
  'Timer, tick':
    'A member times out after 10 to 19 ticks of the clock without a leader. Messages take less than a tick.',
  'Cut off': 'Behind a partition. The members that are cut off reach only each other.',
  'match, next': 'The last entry that the leader knows this member to share, and the next to send.',
  'Receive all': 'Deliver the pending messages to this member.',
  'Wait for a timer': 'Let time pass until a member times out or a heartbeat is due.',
  'Run until quiet': 'Deliver all messages, and those that they cause, until none are left.',
};

export function Guide({ controls, player }: PlayerProps) {
  const { experiment, step } = controls.position.value;
  const script = useRef<HTMLDivElement>(null);
  // On a phone, the script is below the picture. The dialog opens only after its children's effects.
  useEffect(() => {
    script.current?.scrollIntoView({ block: 'nearest' });
  }, [experiment, step]);
  return (
    <aside aria-label="Guide">
      <div class="lab-script" aria-live="polite" ref={script}>
        <Script controls={controls} />
      </div>
      <ScriptButtons controls={controls} player={player} />
      <Goal controls={controls} />
      <details>
        <summary>What the words mean</summary>
        {Object.entries(definitions).map(([word, meaning]) => (
          <p key={word}>
            <b>{word}:</b> {meaning}
          </p>
        ))}
        <p>
          {markdown(
            `The lab runs the store’s own Raft code. Figures and sections are those of [the Raft paper](${links.raftPaper}) by Ongaro and Ousterhout.`,
          )}
        </p>
      </details>
    </aside>
  );
}

/** Marks the terms that a text explains. */
const withTerms = (text: string) =>
  text.split('**').map((part, n) => (n % 2 === 1 ? <dfn key={n}>{part}</dfn> : part));

function Script({ controls }: ControlsProps) {
  const position = controls.position.value;
  const { experiment, step } = position;
  const { steps, recap } = experiment;
  const next = controls.nextStep;
  const choices = controls.choices.value;
  return (
    <>
      {controls.hasLeftScript ? (
        <p>
          You are {pluralize(position.commands.length, 'command')} away from the script. Try
          anything you like, or go back to step {step + 1}.
        </p>
      ) : (
        <LastResult controls={controls} />
      )}
      {next && (
        <p class="lab-next">
          <b>
            Step {step + 1} of {steps.length}:
          </b>{' '}
          {withTerms(next.action)}
        </p>
      )}
      {next?.prediction && (
        <Question
          prediction={next.prediction}
          choice={choices.get(next)}
          onChoose={controls.choose.bind(controls, next)}
        />
      )}
      {step === steps.length && recap !== undefined && (
        <p class="lab-next">
          <b>Recap:</b> {recap}
        </p>
      )}
    </>
  );
}

function LastResult({ controls }: ControlsProps) {
  const { experiment, step } = controls.position.value;
  const last = experiment.steps[step - 1];
  const choices = controls.choices.value;
  return (
    <>
      {last?.prediction && <small>{last.prediction.question}</small>}
      {last?.prediction && <Answer prediction={last.prediction} choice={choices.get(last)} />}
      <p>{withTerms(last?.result ?? experiment.introduction)}</p>
    </>
  );
}

/** A script always has both buttons, so that neither moves under the pointer when a play begins. */
function ScriptButtons({ controls, player }: PlayerProps) {
  const { experiment, step } = controls.position.value;
  const hasNextStep = step < experiment.steps.length;
  const next = experiments[experiments.indexOf(experiment) + 1] ?? experiments[0];
  return (
    <p class="lab-play">
      <Button isPrimary onPress={player.toggle}>
        {player.isPlaying.value ? 'Pause' : 'Play'} <kbd>P</kbd>
      </Button>
      {hasNextStep && (
        <Button onPress={controls.followScript}>
          {controls.hasLeftScript ? 'Back to the script' : 'Skip to the result'} <kbd>N</kbd>
        </Button>
      )}
      {!hasNextStep && step > 0 && (
        <Button onPress={controls.start.bind(controls, next)}>Next experiment</Button>
      )}
    </p>
  );
}

/** The picture comes from a replay of the script, so the two cannot disagree. */
function Goal({ controls }: ControlsProps) {
  const { experiment, step } = controls.position.value;
  const index = experiment.steps.findIndex(({ goal }, n) => goal !== undefined && n >= step);
  const members = useMemo(
    () => replay({ experiment, step: index + 1, commands: [] }).listMembers(),
    [experiment, index],
  );
  const goal = experiment.steps[index]?.goal;
  // The goal would give away the answers on the way to it. Once it is reached, the logs show it.
  const hasOpenQuestion = experiment.steps
    .slice(step, index + 1)
    .some((it) => it.prediction && !controls.choices.value.has(it));
  if (goal === undefined || hasOpenQuestion) return null;
  return (
    <figure>
      <figcaption>
        <b>Goal:</b> {goal}
      </figcaption>
      {members.map(({ name, entries }) => (
        <div key={name}>
          <b>{name}</b>
          {entries.map(({ term }, n) => (
            <span key={n} class="cell" style={{ '--term': String(term) }}>
              t{term}
            </span>
          ))}
        </div>
      ))}
    </figure>
  );
}
