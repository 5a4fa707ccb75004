// Places the members and the messages of the picture, in a square from 0 to 100.
import type { PendingMessage } from '../../lab/lab-state.ts';

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Route {
  readonly from: Point;
  /** The point at which the message waits while time is stopped. */
  readonly rest: Point;
  readonly to: Point;
}

export const center: Point = { x: 50, y: 50 };

/** The two directions of a link are this far from its middle line. */
const laneOffset = 2.4;

const between = (a: Point, b: Point, fraction: number): Point => ({
  x: a.x + (b.x - a.x) * fraction,
  y: a.y + (b.y - a.y) * fraction,
});

export class RingLayout {
  /** This includes the arc of the timer. */
  readonly memberRadius: number;
  readonly #names: readonly string[];

  constructor(names: readonly string[]) {
    this.#names = names;
    this.memberRadius = names.length > 5 ? 10.5 : 12;
  }

  /** Place 0 is at the top, and the places go clockwise. A place can be a fraction. */
  pointAt(place: number, radius = 49 - this.memberRadius): Point {
    const angle = (2 * Math.PI * place) / this.#names.length;
    return { x: center.x + radius * Math.sin(angle), y: center.y - radius * Math.cos(angle) };
  }

  /** The messages of one link wait in a row, with the oldest nearest to the receiver. */
  routeOf(message: PendingMessage, all: readonly PendingMessage[], isBlocked: boolean): Route {
    const a = this.pointAt(this.#names.indexOf(message.sender));
    const b = this.pointAt(this.#names.indexOf(message.to));
    const length = Math.hypot(b.x - a.x, b.y - a.y);
    const inLane = ({ x, y }: Point): Point => ({
      x: x - ((b.y - a.y) / length) * laneOffset,
      y: y + ((b.x - a.x) / length) * laneOffset,
    });
    const from = inLane(between(a, b, this.memberRadius / length));
    const to = inLane(between(b, a, this.memberRadius / length));
    const row = all.filter((it) => it.sender === message.sender && it.to === message.to);
    // Long links cross near their middle, so messages wait before it, and before a partition's border.
    const reach = isBlocked ? 0.5 : 0.85;
    const rest = between(
      from,
      to,
      (reach * (row.length - row.indexOf(message) - 0.5)) / row.length,
    );
    return { from, rest, to };
  }
}
