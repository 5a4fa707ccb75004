// A command of a lesson. Its button runs it in the embedding page's terminal, or else copies it.
import { useRef, useState } from 'preact/hooks';
import { embedder } from '../state/embedder.tsx';

interface LessonCommandProps {
  readonly text: string;
  /** Without a terminal, the command can only be copied. */
  readonly terminal?: 'first' | 'second';
  /** The labels of the button before and after its first use. */
  readonly runLabels?: readonly [string, string];
  /** Called before the command runs. */
  readonly onRun?: () => void;
}

export function LessonCommand({
  text,
  terminal,
  runLabels = ['Run', 'Run again'],
  onRun,
}: LessonCommandProps) {
  const [isUsed, setUsed] = useState(false);
  const line = useRef<HTMLPreElement>(null);
  const copy = (): void => {
    // Select the text first, so that the user can copy it manually if the browser denies clipboard
    // access.
    if (line.current) getSelection()?.selectAllChildren(line.current);
    navigator.clipboard.writeText(text).then(
      () => {
        setUsed(true);
      },
      () => undefined,
    );
  };
  const page = embedder.value;
  const run =
    page &&
    terminal &&
    ((): void => {
      onRun?.();
      void page.runCommand(text, terminal);
      setUsed(true);
    });
  const [label, usedLabel] = run ? runLabels : ['Copy', 'Copied'];
  return (
    <div class="command">
      <pre ref={line}>
        {text.split(/( )/).map((word, n) => (word === ' ' ? word : <span key={n}>{word}</span>))}
      </pre>
      <button type="button" class={run && !isUsed ? 'run' : ''} onClick={run ?? copy}>
        {isUsed ? usedLabel : label}
      </button>
    </div>
  );
}
