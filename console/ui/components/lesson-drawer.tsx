// The lesson drawer, which shows the list of lessons or the steps of one lesson. The user runs each
// step's command in a terminal, and the next step appears when playback has shown its effect.
import { useEffect, useRef } from 'preact/hooks';
import type { ComponentChildren } from 'preact';
import { lessonAfter, lessonsBySubject, numberOf } from '../../lessons/lessons.ts';
import { challenges } from '../../lessons/challenges/challenges.ts';
import {
  experimentNames,
  experimentTitles,
  type ExperimentName,
} from '../../lessons/experiment-titles.ts';
import { ChallengeView } from './challenge-view.tsx';
import { ClusterSizeNotice } from './cluster-size-notice.tsx';
import type { AppState } from '../state/app-state.tsx';
import type { LessonsState } from '../state/lessons.tsx';
import { CurrentStep, FinishedStep, markdown, SetUp } from './lesson-step.tsx';
import type { Lesson } from '../../lessons/lesson.ts';
import { embedder } from '../state/embedder.tsx';
import { LessonCommand } from './lesson-command.tsx';

interface DrawerProps {
  readonly app: AppState;
  readonly lessons: LessonsState;
}

interface LessonButtonProps extends Pick<DrawerProps, 'lessons'> {
  /** Without a title, the button opens the list. */
  readonly title?: string;
  readonly children: ComponentChildren;
}

function LessonButton({ lessons, title, children }: LessonButtonProps) {
  const open = (): void => {
    lessons.select(title);
  };
  return (
    <button type="button" onClick={open}>
      {children}
    </button>
  );
}

export function LessonDrawer({ app, lessons }: DrawerProps) {
  const content = useRef<HTMLDivElement>(null);
  const openLesson = lessons.current.value;
  const title = (openLesson?.progress.lesson ?? lessons.challenge.value)?.title;
  const isOpen = lessons.isOpen.value;
  const isEmbedded = embedder.value !== undefined;
  useEffect(() => {
    // Start at the result of the last step, which the next instruction follows.
    const results = content.current?.querySelectorAll<HTMLElement>('.done') ?? [];
    content.current?.scrollTo({ top: ([...results].at(-1)?.offsetTop ?? 0) - 8 });
    // In a short window, the question and its choices take priority over the start of that result.
    const pageTop = window.scrollY;
    if (results.length > 0)
      content.current?.querySelector('.prediction')?.scrollIntoView({ block: 'nearest' });
    // On a phone, the learner is looking at the picture, further down the page.
    window.scrollTo({ top: pageTop });
    // The button that had the focus is gone, so the keyboard continues at the new step.
    const isFocusLost = document.activeElement === document.body;
    if (isEmbedded && isFocusLost) content.current?.focus({ preventScroll: true });
  }, [isOpen, title, openLesson?.progress, openLesson?.step, openLesson?.setUp]);
  useEffect(() => {
    // The command appears below the choices, which may be the last thing that fits.
    if (openLesson?.choice === undefined) return;
    content.current?.querySelector('.prediction ~ .command')?.scrollIntoView({ block: 'nearest' });
  }, [openLesson?.choice]);

  if (!isOpen) return null;
  const onKeyDown = (event: KeyboardEvent): void => {
    // Keep key presses in the drawer from triggering the page's shortcuts.
    event.stopPropagation();
    if (event.key === 'Escape') lessons.toggle();
  };
  return (
    <aside
      id="lessons"
      aria-label="Lessons"
      class={`${app.isProjector.value ? 'large' : ''} ${isEmbedded ? 'embedded' : ''}`}
      onKeyDown={onKeyDown}
    >
      {/* An embedding page has its own tab for the list. */}
      {(title !== undefined || !isEmbedded) && (
        <header>
          <DrawerNav lessons={lessons} />
          <h2>{title ?? 'Lessons'}</h2>
        </header>
      )}
      <div class="content" ref={content} tabIndex={-1}>
        <DrawerContent app={app} lessons={lessons} />
      </div>
    </aside>
  );
}

function DrawerContent({ app, lessons }: DrawerProps) {
  const challenge = lessons.challenge.value;
  if (lessons.current.value) return <LessonView app={app} lessons={lessons} />;
  if (challenge === undefined) return <LessonList lessons={lessons} />;
  if (app.hello.value === undefined) return null;
  const { canKill, members } = app.hello.value;
  const needed = challenge.members ?? 3;
  if (!canKill)
    return (
      <p class="error">
        The challenges need a cluster started by <code>frontdesk learn</code>.
      </p>
    );
  if (members.length !== needed) return <ClusterSizeNotice app={app} needed={needed} />;
  return <ChallengeView key={challenge.title} lessons={lessons} challenge={challenge} />;
}

function DrawerNav({ lessons }: { readonly lessons: LessonsState }) {
  const { progress, step = 0 } = lessons.current.value ?? {};
  const challenge = lessons.challenge.value;
  const count = progress?.lesson.steps.length ?? 0;
  return (
    <nav>
      {(progress ?? challenge) && <LessonButton lessons={lessons}>All lessons</LessonButton>}
      {progress && <span>{step < count ? `step ${step + 1} of ${count}` : 'finished'}</span>}
      {embedder.value === undefined && (
        <button type="button" onClick={lessons.toggle}>
          Close
        </button>
      )}
    </nav>
  );
}

function LessonItem({ lessons, lesson }: { lessons: LessonsState; lesson: Lesson }) {
  const { title, minutes } = lesson;
  const status = lessons.done.value.has(title) ? '✓ done' : `${minutes} min`;
  return (
    <li>
      <LessonButton lessons={lessons} title={title}>
        <b>
          {numberOf(lesson)}. {title}
        </b>{' '}
        <span>{status}</span>
      </LessonButton>
    </li>
  );
}

function showChallenges(): void {
  document.querySelector('#challenges')?.scrollIntoView({ block: 'nearest' });
}

const LessonList = ({ lessons }: { readonly lessons: LessonsState }) => (
  <>
    <p class="step-actions">
      {lessons.isBeginner ? (
        <button type="button" class="start" onClick={lessons.startCourse}>
          Start lesson 1
        </button>
      ) : (
        'Take the lessons in this order.'
      )}
      <button type="button" onClick={showChallenges}>
        {challenges.length} challenges ↓
      </button>
    </p>
    {embedder.value === undefined && (
      <p>
        First, open a second terminal and paste the lines that were printed with the address of this
        page.
      </p>
    )}
    {embedder.value === undefined && (
      <p>
        <label>
          <input
            type="checkbox"
            checked={lessons.lacksKubectl.value}
            onChange={({ currentTarget }) => {
              lessons.setLacksKubectl(currentTarget.checked);
            }}
          />{' '}
          I have no kubectl. Use <code>frontdesk</code> in its place.
        </label>
      </p>
    )}
    <div class="subjects">
      {Object.entries(lessonsBySubject).map(([subject, group]) => (
        <div key={subject}>
          <h3>{subject}</h3>
          <ol>
            {group.map((lesson) => (
              <LessonItem key={lesson.title} lessons={lessons} lesson={lesson} />
            ))}
          </ol>
        </div>
      ))}
    </div>
    <ChallengeList lessons={lessons} />
    <LabLinks names={experimentNames} />
  </>
);

const ChallengeList = ({ lessons }: { readonly lessons: LessonsState }) => (
  <>
    <h3>Challenges: choose the commands yourself</h3>
    <ol id="challenges">
      {challenges.map(({ title }, n) => (
        <li key={title}>
          <LessonButton lessons={lessons} title={title}>
            <b>
              {n + 1}. {title}
            </b>
            {lessons.done.value.has(title) && <span>✓ solved</span>}
          </LessonButton>
        </li>
      ))}
    </ol>
  </>
);

const LabLinks = ({ names }: { readonly names: readonly ExperimentName[] }) => (
  <p class="lab-links">
    <b>Stop time in the Raft lab:</b>
    {names.map((name) => (
      <a key={name} href={`#lab=${name}`}>
        {experimentTitles[name]}
      </a>
    ))}
  </p>
);

function LessonView({ app, lessons }: DrawerProps) {
  const openLesson = lessons.current.value;
  if (openLesson === undefined) return null;
  const { lesson } = openLesson.progress;
  const isSettingUp = openLesson.setUp !== undefined;
  const next = isSettingUp ? undefined : lesson.steps[openLesson.step];
  const { canKill = false, members = [] } = app.hello.value ?? {};
  const isUnsupported =
    (lesson.needs !== undefined && !canKill) || (lesson.needs === 'members' && members.length < 3);
  const isTooLarge = lesson.focus === 'raft' && members.length > 3;
  return (
    <>
      <p>
        <b>Goal:</b> {lesson.goal}
      </p>
      <p>{markdown(lesson.introduction)}</p>
      {lesson.steps.slice(0, openLesson.step).map((step, n) => (
        <FinishedStep
          key={n}
          step={step}
          lessons={lessons}
          isLast={n === openLesson.step - 1}
          isSkipped={openLesson.skipped.includes(n)}
        />
      ))}
      {isUnsupported && <UnsupportedNotice app={app} />}
      {isTooLarge && <ClusterSizeNotice app={app} needed={3} />}
      {isSettingUp && <SetUp app={app} lessons={lessons} progress={openLesson.progress} />}
      {!isUnsupported && !isTooLarge && next && (
        <CurrentStep key={openLesson.step} app={app} lessons={lessons} step={next} />
      )}
      {!isSettingUp && next === undefined && <LessonEnd lessons={lessons} lesson={lesson} />}
    </>
  );
}

const UnsupportedNotice = ({ app }: Pick<DrawerProps, 'app'>) =>
  app.hello.value === undefined ? (
    <p>Waiting for the cluster…</p>
  ) : (
    <p class="error">
      This lesson needs a three-member cluster started by <code>frontdesk learn</code>.
    </p>
  );

function LessonEnd({ lessons, lesson }: { lessons: LessonsState; lesson: Lesson }) {
  const nextLesson = lessonAfter(lesson);
  const next = nextLesson ?? challenges[0];
  return (
    <section>
      <p>
        <b>Recap:</b> {markdown(lesson.recap)}
      </p>
      <p>
        <b>In a real cluster:</b> {markdown(lesson.realCluster)}
      </p>
      {lesson.experiments && <LabLinks names={lesson.experiments} />}
      {lesson.cleanup !== undefined && (
        <>
          <p>To delete what this lesson created:</p>
          <LessonCommand text={lessons.commandLine(lesson.cleanup)} terminal="first" />
        </>
      )}
      {next && (
        <p class="next">
          <LessonButton lessons={lessons} title={next.title}>
            {nextLesson ? 'Next lesson' : 'First challenge'}: {next.title}
          </LessonButton>
        </p>
      )}
    </section>
  );
}
