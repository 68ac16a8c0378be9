// SPDX-License-Identifier: Apache-2.0
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { language } from "../core/i18n";
import type { MetricSample } from "../core/messages";

const HEIGHT = 120;

function options(width: number): uPlot.Options {
  const color = (name: string) => () => getComputedStyle(document.body).getPropertyValue(name);
  const axis = {
    stroke: color("--muted"),
    grid: { stroke: color("--line"), width: 1 },
    ticks: { show: false },
  };
  const clock = (seconds: number) => new Date(seconds * 1000).toLocaleTimeString("en-GB");
  const compact = new Intl.NumberFormat(language, { notation: "compact" });
  return {
    width,
    height: HEIGHT,
    legend: { show: false },
    cursor: { show: false },
    padding: [8, 26, 0, 0],
    scales: {
      x: { range: (_, min, max) => [Math.min(min, max - 60), max] },
      y: { range: (_, __, max) => [0, Math.max(1, max * 1.15)] },
    },
    axes: [
      { ...axis, size: 24, space: 90, values: (_, ticks) => ticks.map(clock) },
      { ...axis, size: 44, values: (_, ticks) => ticks.map((tick) => compact.format(tick)) },
    ],
    series: [
      {},
      {
        stroke: color("--accent"),
        fill: color("--accent-soft"),
        width: 1.5,
        points: { show: false },
      },
    ],
  };
}

export function Chart({
  title,
  samples,
  value,
}: {
  title: string;
  samples: MetricSample[];
  value: (sample: MetricSample) => number;
}) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(undefined);
  const values = samples.map(value);
  // With useEffect(), the observer would outlast the element and resize the plot to nothing.
  useLayoutEffect(() => {
    const element = box.current;
    if (!element) return;
    const created = (plot.current = new uPlot(options(element.clientWidth), [[], []], element));
    const observer = new ResizeObserver(() =>
      created.setSize({ width: element.clientWidth, height: HEIGHT }),
    );
    observer.observe(element);
    return () => {
      observer.disconnect();
      created.destroy();
    };
  }, []);
  useEffect(
    () => plot.current?.setData([samples.map((sample) => Number(sample.timeUs) / 1e6), values]),
    [samples],
  );
  return (
    <figure>
      <figcaption>
        {title}{" "}
        <strong>{values.at(-1)?.toLocaleString(language, { maximumFractionDigits: 1 })}</strong>
      </figcaption>
      <div ref={box} aria-hidden />
    </figure>
  );
}
