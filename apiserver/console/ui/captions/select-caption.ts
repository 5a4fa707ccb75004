// Selects the caption for a frame. The first template whose scene and condition match is used.
// Captions use short, plain English, with real names, keys, revisions and times.
import { revisionOf } from '../state/entry-revisions.js';
import { big, dim, inColumns, plain } from './detail-panel.js';
import type { Memory } from '../state/event-store.js';
import { leaderOf, membersAt } from '../view-model/members.js';
import { plus } from './format.js';
import type { Picture } from '../view-model/frame.js';
import type { About, Sentence, Told, Words } from './types.js';
import { memberSentences } from './member-events.js';
import { requestSentences } from './request-events.js';

const firstCommand = 'kubectl create configmap hello --from-literal=greeting=hello';

/** The caption before any event, which explains the view and suggests a first command. */
const opening = (picture: Picture, kubeconfig?: string): Words => ({
  say: 'This is all that a cluster remembers.',
  more:
    'A line is a key. A dot is a change to it, and has a number: its revision.\n' +
    'The past is on the left. Now is at the end of the lines, and waits for a command.',
  evidence:
    kubeconfig === undefined
      ? big(plain('$ ▏'), dim(plus(picture.others.count + picture.rows.length, 'key')))
      : inColumns([plain(`$ export KUBECONFIG=${kubeconfig}`), plain(`$ ${firstCommand}`)]),
});

/** `kubeconfig` is the path to show in the suggested command. */
export function wordsFor(memory: Memory, picture: Picture, kubeconfig?: string): Words {
  const { beat } = picture;
  if (picture.real === 0 && picture.revision > 0 && picture.shown < 0) return past(picture);
  if (beat === undefined) return opening(picture, kubeconfig);
  const members = membersAt(memory, picture.real);
  const told: Told = { memory, beat, picture, members, leader: leaderOf(members) };
  const request = memory.requests.get(beat.request ?? '');
  if (request === undefined) {
    const fits = memberSentences.find(
      ({ scene, when }) => scene === beat.scene && (!when || when(told)),
    );
    return fits === undefined ? opening(picture) : spoken(fits, told);
  }
  const { revision = 0, changes = [] } = revisionOf(memory, request) ?? {};
  const summary =
    (changes.find(({ key }) => key === request.asks?.key) ?? changes[0])?.summary ?? '';
  const about: About = { ...told, request, revision, summary };
  const fits = requestSentences.find(
    ({ scene, when }) => scene === beat.scene && (!when || when(about)),
  );
  return fits === undefined ? opening(picture) : spoken(fits, about);
}

const spoken = <Of>({ say, more, evidence }: Sentence<Of>, about: Of): Words => ({
  say: say(about),
  more: more(about),
  evidence: evidence?.(about),
});

export const past = ({ revision }: Picture, oldest = 0): Words => ({
  say: `The registry at revision ${revision}.`,
  more:
    revision > oldest
      ? 'What came later is not there yet.'
      : 'This is the oldest there is. What was before is compacted away; `--history-bytes` keeps more.',
  evidence: big(
    dim('kubectl sees this moment, too:'),
    plain(`$ eval "$(frontdesk at ${revision})"`),
  ),
});
