// Selects the caption for a frame. The first template whose scene and condition match is used.
// Captions use short, plain English, with real names, keys, revisions and times.
import { shellQuote } from '../../../apiserver/apimachinery/shell-quote.js';
import { revisionOf } from '../state/entry-revisions.js';
import { describeAction } from '../view-model/controller-chart.js';
import { actionCaption } from './actions.js';
import { dim, largePanel, plain } from './detail-panel.js';
import type { EventStore } from '../state/event-store.js';
import { leaderOf, membersAt } from '../view-model/members.js';
import { pluralize } from './format.js';
import type { Frame } from '../view-model/frame.js';
import type { Caption, CaptionContext, CaptionTemplate, RequestCaptionContext } from './types.js';
import { memberCaptions } from './member-events.js';
import { requestCaptions } from './request-events.js';
import type { Hello } from '../../api-types.js';

const firstCommand = 'kubectl create configmap hello --from-literal=greeting=hello';

/** The addresses that a terminal needs. */
type Endpoints = Pick<Hello, 'kubeconfig' | 'etcdEndpoint'>;

const exportCommand = ({ kubeconfig = '', etcdEndpoint }: Endpoints): string =>
  `export KUBECONFIG=${shellQuote(kubeconfig)}${etcdEndpoint === undefined ? '' : ` ETCDCTL_ENDPOINTS=${etcdEndpoint}`}`;

/** The caption before any event, which explains the view and suggests a first command. */
const introCaption = (frame: Frame, endpoints?: Endpoints): Caption => ({
  headline: 'How Kubernetes stores its data',
  description:
    'A request passes through the API server into a key-value store that works like etcd. The store replicates each write through a Raft log.',
  panel:
    endpoints?.kubeconfig === undefined
      ? largePanel(dim(pluralize(frame.others.count + frame.rows.length, 'key')))
      : {
          size: 'commands',
          columns: [[plain(`$ ${exportCommand(endpoints)}`), plain(`$ ${firstCommand}`)]],
        },
});

export function selectCaption(
  eventStore: EventStore,
  frame: Frame,
  endpoints?: Endpoints,
): Caption {
  const { cue } = frame;
  if (frame.realTime === 0 && frame.revision > 0 && frame.playbackTime < 0)
    return historyCaption(frame);
  if (cue === undefined) return introCaption(frame, endpoints);
  if (cue.action) return actionCaption(eventStore, describeAction(eventStore, cue.action));
  const members = membersAt(eventStore, frame.realTime);
  const context: CaptionContext = { eventStore, cue, frame, members, leader: leaderOf(members) };
  const request = eventStore.requests.get(cue.request ?? '');
  if (request === undefined) {
    const template = memberCaptions.find(
      ({ scene, when }) => scene === cue.scene && (!when || when(context)),
    );
    return template === undefined ? introCaption(frame) : renderCaption(template, context);
  }
  const { revision = 0, changes = [] } = revisionOf(eventStore, request) ?? {};
  const summary =
    (changes.find(({ key }) => key === request.txn?.key) ?? changes[0])?.summary ?? '';
  const captionContext: RequestCaptionContext = { ...context, request, revision, summary };
  const template = requestCaptions.find(
    ({ scene, when }) => scene === cue.scene && (!when || when(captionContext)),
  );
  return template === undefined ? introCaption(frame) : renderCaption(template, captionContext);
}

const renderCaption = <Context>(
  { headline, description, panel }: CaptionTemplate<Context>,
  captionContext: Context,
): Caption => ({
  headline: headline(captionContext),
  description: description(captionContext),
  panel: panel?.(captionContext),
});

export const historyCaption = ({ revision }: Frame, oldest = 0): Caption => ({
  headline: `The store at revision ${revision}.`,
  description:
    revision > oldest
      ? 'Later changes are not shown.'
      : 'This is the oldest available revision. To keep more history before compaction, raise `--history-bytes`.',
  panel: largePanel(
    dim('To read this revision with kubectl:'),
    plain(`$ eval "$(frontdesk at ${revision})"`),
  ),
});
