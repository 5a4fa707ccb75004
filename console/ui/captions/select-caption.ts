// Selects the caption for a frame. Captions use short, plain English, with real names, keys,
// revisions and times.
import { formatAtCommand, shells } from '../../../runtime/shell/shells.ts';
import { describeAction } from '../view-model/controller-chart.ts';
import { actionCaption } from './actions.ts';
import { dim, httpPanel, largePanel, plain, type Caption } from './detail-panel.ts';
import { etcdCallCaptions } from './etcd-calls.ts';
import type { EventStore } from '../state/event-store.ts';
import { pluralize } from './format.ts';
import type { Frame } from '../view-model/frame.ts';
import { logPanel, memberCaptions, storeCaptions } from './member-events.ts';
import { requestCaptions } from './request-events.ts';
import type { Hello } from '../../api-types.ts';

const firstCommand = 'kubectl create configmap hello --from-literal=greeting=hello';

/** The addresses that a terminal needs, and its shell. */
type Endpoints = Pick<Hello, 'kubeconfig' | 'etcdEndpoint' | 'shell'>;

const exportCommand = ({ kubeconfig = '', etcdEndpoint, shell = 'posix' }: Endpoints): string =>
  shells[shell].setVariables({
    KUBECONFIG: kubeconfig,
    ...(etcdEndpoint !== undefined && { ETCDCTL_ENDPOINTS: etcdEndpoint }),
  });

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
    return historyCaption(eventStore, frame, endpoints);
  if (cue === undefined) return introCaption(frame, endpoints);
  if (cue.action) return actionCaption(eventStore, describeAction(eventStore, cue.action));
  const request = eventStore.requests.get(cue.request ?? '');
  const captions = request?.etcdCall ? etcdCallCaptions : requestCaptions;
  const ofRequest = request && captions[cue.scene]?.({ eventStore, cue, frame, request });
  if (ofRequest) return { panel: httpPanel(request), ...ofRequest };
  const context = { ...frame, eventStore, cue, name: cue.member ?? 'A member' };
  const ofMember = memberCaptions[cue.scene]?.(context);
  if (ofMember) return { ...ofMember, panel: logPanel(frame) };
  return storeCaptions[cue.scene]?.(context) ?? introCaption(frame);
}

export function historyCaption(
  { oldestRevision }: EventStore,
  { storeRevision: revision }: Frame,
  { shell = 'posix' }: Endpoints = {},
): Caption {
  const headline = `The store at revision ${revision}.`;
  if (revision < oldestRevision)
    return {
      headline,
      description: `This revision has been compacted, so the picture can lack keys and changes. The oldest available revision is ${oldestRevision}.`,
    };
  return {
    headline,
    description:
      revision > oldestRevision
        ? 'Later changes are not shown.'
        : 'This is the oldest available revision. To keep more history before compaction, raise `--history-bytes`.',
    panel: largePanel(
      dim('To read this revision with kubectl:'),
      plain(`$ ${formatAtCommand(shells[shell], revision)}`),
    ),
  };
}
