// The state of the page, and what its buttons do.
import { computed, effect, signal, untracked, type Signal } from '@preact/signals';
import { lessonFragment } from '../../console/lessons/lessons.ts';
import { startConsole, type ConsoleState } from '../../console/ui/start-console.tsx';
import { embedder } from '../../console/ui/state/embedder.tsx';
import { isLabLink } from '../../console/ui/state/lab-link.ts';
import { setServerConnection } from '../../console/ui/state/server-connection.tsx';
import { errorMessage } from '../../runtime/text/error-message.ts';
import type { Assets, MemberCount } from '../cluster/protocol.ts';
import { Shell } from '../shell/shell.ts';
import type { ApplyResult, Problem } from '../shell/types.ts';
import { ClusterConnection } from './cluster-connection.ts';
import { consoleConnection } from './console-connection.ts';
import { downloadFile } from './download-file.ts';
import { Editor } from './editor.ts';
import { exampleManifest } from './example-manifest.ts';
import {
  challengeFragment,
  manifestFragment,
  maxLinkLength,
  parseLink,
  parseMemberCount,
  withMemberCount,
  withSubject,
} from './link.ts';
import { Terminals } from './terminals.ts';

export type ClusterStatus =
  | { readonly type: 'starting' | 'ready' }
  | { readonly type: 'failed'; readonly reason: string };

/** An object or a file that a command shows in the editor, in place of the manifest. */
export interface Edit {
  readonly title: string;
  readonly save: () => void;
  readonly cancel: () => void;
}

const watchCommand = 'frontdesk inspect -w /registry/ # time and resourceVersion';

/** This is enough for the controllers to act on the last command, for example to start its Pods. */
const suspendDelayMs = 10_000;

export class PlaygroundState {
  readonly console: ConsoleState;
  readonly editor = new Editor(exampleManifest, {
    onApply: () => {
      if (this.edit.value) this.edit.value.save();
      else void this.apply();
    },
    onChecked: (mistakes) => {
      if (this.problems.value.length > 0) this.problems.value = mistakes;
    },
  });
  readonly edit = signal<Edit | undefined>(undefined);
  readonly terminals: Signal<Terminals>;
  readonly status = signal<ClusterStatus>({ type: 'starting' });
  readonly isApplying = signal(false);
  /** The problems of the last apply. After an edit, the mistakes that remain replace them. */
  readonly problems = signal<readonly Problem[]>([]);
  /** A message about the last action, such as a copied link. */
  readonly notice = signal('');
  readonly #assets: Assets;
  readonly #cluster: Signal<ClusterConnection>;
  /** Whether the second terminal runs the watch that the page itself has started. */
  readonly #isWatching = signal(false);
  /** The last link that was followed or copied, other than those of the Raft lab. */
  #lastFragment = '';

  constructor(assets: Assets, cluster: ClusterConnection) {
    this.#assets = assets;
    this.#cluster = signal(cluster);
    setServerConnection(consoleConnection(this.#cluster));
    embedder.value = {
      runCommand: (command, terminal) => {
        const terminals = this.terminals.value;
        const tab = terminals[terminal];
        terminals.show(tab);
        terminals.isSplit.value = terminal === 'second' || terminals.second.session.isBusy;
        if (terminal === 'second') tab.session.interrupt();
        return tab.session.run(command);
      },
      showConsole: () => {
        document.querySelector('#console')?.scrollIntoView();
      },
      interrupt: (terminal) => {
        this.terminals.value[terminal].session.interrupt();
      },
      restartWith: (memberCount) => {
        this.reset(memberCount);
      },
    };
    // The URL belongs to the playground, so the console has no permalinks here.
    this.console = startConsole({ readLink: () => '' });
    const { app, lessons } = this.console;
    // A lesson that an earlier visit left open belongs to a cluster that no longer exists.
    lessons.select(undefined);
    this.terminals = signal(this.#createTerminals(cluster));
    // The buttons that fail a member are there from the start. A lesson introduces the others.
    lessons.introduced.value = new Set([...lessons.introduced.value, 'fault']);
    computed(() => app.isDark.value).subscribe(() => {
      for (const tab of this.terminals.peek().tabs.peek()) tab.updateTheme();
    });
    effect(() => {
      for (const tab of this.terminals.value.tabs.value) tab.setLargeText(app.isProjector.value);
    });
    this.#arrangeTerminalsForSteps();
    this.#suspendWhileHidden();
    this.#followLink();
    this.#keepLinkCurrent();
    void this.#waitForCluster(cluster);
  }

  get memberCount(): MemberCount {
    return this.#cluster.value.memberCount;
  }

  async apply(): Promise<void> {
    if (this.isApplying.value || this.status.value.type !== 'ready') return;
    const terminals = this.terminals.value;
    this.isApplying.value = true;
    this.#showResult(undefined);
    this.console.app.closeSelection();
    this.console.app.goLive();
    // The watch ends when its member is killed.
    this.#startWatch();
    terminals.show(terminals.first);
    // The command would otherwise wait behind one that never ends.
    if (terminals.first.session.isBusy) terminals.first.session.interrupt();
    const result = await terminals.first.session.apply(this.editor.text);
    if (terminals !== this.terminals.value) return;
    this.isApplying.value = false;
    this.#showResult(result);
  }

  /** Replaces the cluster, the terminals and their files. The editor keeps its text. */
  reset(memberCount = this.memberCount): void {
    const [oldCluster, oldTerminals] = [this.#cluster.value, this.terminals.value];
    const cluster = new ClusterConnection(this.#assets, memberCount);
    this.#cluster.value = cluster;
    this.terminals.value = this.#createTerminals(cluster);
    oldTerminals.close();
    oldCluster.stop();
    this.isApplying.value = false;
    this.#showResult(undefined);
    this.console.app.closeSelection();
    this.#setFragment(withMemberCount(location.hash, memberCount));
    void this.#waitForCluster(cluster);
  }

  #setFragment(fragment: string): void {
    history.replaceState(undefined, '', fragment);
    this.#lastFragment = location.hash;
  }

  /** Makes the address name the open lesson or challenge, so that a reload returns to it. */
  #keepLinkCurrent(): void {
    const { current, challenge } = this.console.lessons;
    const open = computed(() => current.value?.progress.lesson ?? challenge.value);
    open.subscribe(() => {
      const lesson = current.peek()?.progress.lesson;
      const fragment = withSubject(location.hash, lesson, challenge.peek());
      if (fragment !== location.hash)
        this.#setFragment(withMemberCount(fragment, this.memberCount));
    });
  }

  onFragmentChange(previous: string): void {
    // Going back from the Raft lab must not restart the lesson or replace the editor's text.
    const isBackFromLab = isLabLink(previous) && location.hash === this.#lastFragment;
    if (!isBackFromLab && !isLabLink(location.hash)) this.#followLink();
  }

  /** Opens the lesson or shows the text that the URL's fragment has. */
  #followLink(): void {
    this.#lastFragment = location.hash;
    const link = parseLink(location.hash);
    const { lessons } = this.console;
    const memberCount = parseMemberCount(location.hash) ?? this.memberCount;
    if (memberCount !== this.memberCount) this.reset(memberCount);
    if (link.type === 'invalid') this.notice.value = link.reason;
    if (link.type === 'lesson') {
      lessons.select(link.lesson.title);
      lessons.isOpen.value = true;
    }
    if (link.type === 'challenge') {
      lessons.select(link.challenge.title);
      lessons.isOpen.value = true;
    }
    if (link.type === 'manifest') {
      this.edit.value?.cancel();
      this.editor.text = link.text;
      this.#showResult(undefined);
      lessons.isOpen.value = false;
    }
  }

  /** Puts a link to what the left panel shows in the clipboard, and in the address bar too. */
  async copyLink(): Promise<void> {
    const { subject, fragment: link } = this.#currentLink();
    const fragment = withMemberCount(link, this.memberCount);
    if (fragment.length > maxLinkLength) {
      this.notice.value = `The manifest is too long for a link, which holds ${maxLinkLength / 1024} KiB.`;
      return;
    }
    this.#setFragment(fragment);
    try {
      await navigator.clipboard.writeText(location.href);
      this.notice.value = `Copied a link to ${subject}.`;
    } catch {
      this.notice.value = `The address bar now has a link to ${subject}.`;
    }
  }

  #currentLink(): { readonly subject: string; readonly fragment: string } {
    const { isOpen, current, challenge } = this.console.lessons;
    const lesson = current.value?.progress.lesson;
    if (isOpen.value && lesson) return { subject: 'this lesson', fragment: lessonFragment(lesson) };
    if (isOpen.value && challenge.value)
      return { subject: 'this challenge', fragment: challengeFragment(challenge.value) };
    return { subject: 'this manifest', fragment: manifestFragment(this.editor.text) };
  }

  /** Gives a step's output the whole pane, also if it is typed, unless the step needs both terminals. */
  #arrangeTerminalsForSteps(): void {
    const { current } = this.console.lessons;
    const step = computed(() => current.value?.progress.lesson.steps[current.value.step]);
    const needsSecond = computed(() => step.value?.keepsRunning === true);
    effect(() => {
      if (step.value === undefined) return;
      const terminals = this.terminals.value;
      // At the first step, the second terminal's command has just been interrupted.
      const isSecondInUse = current.peek()?.step !== 0 && terminals.second.session.isBusy;
      const isSplit = needsSecond.value || isSecondInUse;
      untracked(() => {
        const focused = terminals.tabs.value.find(({ element }) =>
          element.contains(document.activeElement),
        );
        if (terminals.isSplit.value && !isSplit) terminals.show(focused ?? terminals.first);
        terminals.isSplit.value = isSplit;
      });
    });
  }

  /** Saves the CPU time of a hidden tab, unless a command of the user needs the cluster. */
  #suspendWhileHidden(): void {
    const isHidden = signal(document.hidden);
    document.addEventListener('visibilitychange', () => (isHidden.value = document.hidden));
    const isIdle = computed(() => {
      const { tabs, second } = this.terminals.value;
      return tabs.value.every(
        (tab) => !tab.isBusy.value || (tab === second && this.#isWatching.value),
      );
    });
    effect(() => {
      if (!isHidden.value || !isIdle.value || this.status.value.type !== 'ready') return undefined;
      const cluster = this.#cluster.value;
      const timer = window.setTimeout(() => {
        cluster.setSuspended(true);
      }, suspendDelayMs);
      return () => {
        window.clearTimeout(timer);
        cluster.setSuspended(false);
      };
    });
  }

  #createTerminals(cluster: ClusterConnection): Terminals {
    return new Terminals(new Shell(cluster, (...args) => this.#editText(...args), downloadFile));
  }

  async #editText(text: string, title: string, abort: AbortSignal): Promise<string> {
    abort.throwIfAborted();
    if (this.edit.value)
      throw new Error(`the editor still shows ${this.edit.value.title}; save or cancel that first`);
    const { isOpen: showsLessons } = this.console.lessons;
    const [showedLessons, focused] = [showsLessons.value, document.activeElement];
    showsLessons.value = false;
    this.#showResult(undefined);
    const restoreManifest = this.editor.swap(text);
    // The editor can take the focus only after its tab is shown.
    requestAnimationFrame(() => {
      this.editor.focus();
    });
    const saved = await new Promise<string>((resolve) => {
      const finish = (result: string): void => {
        abort.removeEventListener('abort', cancel);
        restoreManifest();
        this.edit.value = undefined;
        showsLessons.value = showedLessons;
        if (focused instanceof HTMLElement) focused.focus();
        resolve(result);
      };
      const cancel = (): void => {
        finish(text);
      };
      const save = (): void => {
        finish(this.editor.text);
      };
      abort.addEventListener('abort', cancel);
      this.edit.value = { title, save, cancel };
    });
    abort.throwIfAborted();
    return saved;
  }

  #showResult(result: ApplyResult | undefined): void {
    this.problems.value = result?.problems ?? [];
    this.editor.showProblems(this.problems.value);
  }

  async #waitForCluster(cluster: ClusterConnection): Promise<void> {
    this.status.value = { type: 'starting' };
    const status = await cluster.ready.then(
      (): ClusterStatus => ({ type: 'ready' }),
      (error: unknown): ClusterStatus => ({ type: 'failed', reason: errorMessage(error) }),
    );
    if (cluster !== this.#cluster.value) return;
    this.status.value = status;
    // The benchmark reads this mark.
    performance.mark(status.type);
    if (status.type === 'ready' && !this.console.lessons.isOpen.value) this.#startWatch();
  }

  #startWatch(): void {
    const { session } = this.terminals.value.second;
    if (session.isBusy) return;
    this.#isWatching.value = true;
    void session.run(watchCommand).finally(() => (this.#isWatching.value = false));
  }
}
