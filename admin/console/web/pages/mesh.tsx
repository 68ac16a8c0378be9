// SPDX-License-Identifier: Apache-2.0
// The clusters on an ellipse, with this one on the left, and a line for each pair.
import { t, translate } from "../core/i18n";
import { POLL, useQuery } from "../core/live";
import { Badge, toneOf } from "../ui/widgets";

const WIDTH = 720,
  MARGIN_X = 110,
  MARGIN_Y = 30;
const NAME_MAX = 22,
  LETTER_WIDTH = 8,
  PROBLEMS_MAX = 20;

export function Mesh() {
  const { clusters = [], links = [] } = useQuery("PeerService_GetMesh", {}, [POLL]).data ?? {};
  if (!clusters.length) return null;
  const height = clusters.length === 2 ? 2 * MARGIN_Y : Math.max(240, clusters.length * 26);
  const place = (name: string) => {
    const angle = (2 * Math.PI * clusters.indexOf(name)) / clusters.length;
    return {
      x: WIDTH / 2 - Math.cos(angle) * (WIDTH / 2 - MARGIN_X),
      y: height / 2 - Math.sin(angle) * (height / 2 - MARGIN_Y),
    };
  };
  const problems = links.filter(({ state }) => state !== "up");
  return (
    <figure class="mesh">
      <figcaption>
        {t("Mesh")} <code>presencectl peer mesh</code>
      </figcaption>
      <svg
        viewBox={`0 0 ${WIDTH} ${height}`}
        role="img"
        aria-label={t(
          "Clusters: {0}. Links that are not up: {1}.",
          clusters.length,
          problems.length,
        )}
      >
        {links.map(({ one, other, state }) => (
          <line
            class={toneOf(state)}
            x1={place(one).x}
            y1={place(one).y}
            x2={place(other).x}
            y2={place(other).y}
          >
            <title>{`${one} – ${other}: ${translate(state)}`}</title>
          </line>
        ))}
        {clusters.map((name, n) => {
          const { x, y } = place(name);
          const text = name.length > NAME_MAX ? `${name.slice(0, NAME_MAX - 1)}…` : name;
          const width = text.length * LETTER_WIDTH + 28;
          return (
            <g class={n ? "" : "own"}>
              <title>{n ? name : t("This cluster")}</title>
              <rect x={x - width / 2} y={y - 16} width={width} height={32} rx={8} />
              <text x={x} y={y}>
                {text}
              </text>
            </g>
          );
        })}
      </svg>
      {problems.slice(0, PROBLEMS_MAX).map(({ one, other, state }) => (
        <p>
          {one} – {other} <Badge state={state} />
        </p>
      ))}
    </figure>
  );
}
