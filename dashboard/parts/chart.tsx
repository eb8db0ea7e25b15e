// A line chart over time, with the latest value of each line shown as text above it.

import { effect } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { timeOfDay, UNKNOWN } from "../model/common/format.js";
import type { ChartModel, Series } from "../model/figures/charts.js";
import type { LineValue, Sample } from "../model/figures/figures.js";
import { palette } from "./palette.js";

const HEIGHT_PX = 170;
/** The width of a character on the vertical axis, at most, and the space beside its labels. */
const Y_AXIS_PX = { character: 7, gap: 14, least: 62 };
const X_AXIS_PX = 30;
const X_TICK_PX = 90;
const LEAST_SPAN_S = 60;

interface ChartProps {
  readonly chart: ChartModel;
  readonly times: readonly number[];
  readonly samples: readonly Sample[];
}

/** One chart, as a figure with a caption. */
export function Chart({ chart, times, samples }: ChartProps) {
  const lines = chart.series.map((series) => series.values(samples));
  return (
    <figure class="card chart">
      <figcaption>
        <h2>{chart.title}</h2>
        <p class="muted small">{chart.about}</p>
        <Latest chart={chart} lines={lines} />
      </figcaption>
      <Plot chart={chart} data={[[...times], ...lines]} />
    </figure>
  );
}

interface LatestProps {
  readonly chart: ChartModel;
  readonly lines: readonly (readonly LineValue[])[];
}

function Latest({ chart, lines }: LatestProps) {
  return (
    <dl class="latest">
      {chart.series.map((series, index) => {
        const value = lines[index]?.findLast((each) => typeof each === "number");
        return (
          <div key={series.name}>
            <dt>
              <span class={`series-mark is-series-${index + 1}`} aria-hidden="true" />
              {series.name}
            </dt>
            <dd>{typeof value !== "number" ? UNKNOWN : chart.format(value)}</dd>
          </div>
        );
      })}
    </dl>
  );
}

interface PlotProps {
  readonly chart: ChartModel;
  readonly data: uPlot.AlignedData;
}

function Plot({ chart, data }: PlotProps) {
  const place = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const latest = useRef(data);
  latest.current = data;
  useEffect(() => {
    const element = place.current;
    if (element === null) return undefined;
    // A plot's colours are fixed at creation, so a theme change recreates it.
    const stop = effect(() => {
      plot.current?.destroy();
      plot.current = new uPlot(plotOptions(chart, element.clientWidth), latest.current, element);
    });
    const resizer = new ResizeObserver(() =>
      plot.current?.setSize({ width: element.clientWidth, height: HEIGHT_PX }),
    );
    resizer.observe(element);
    return () => {
      resizer.disconnect();
      stop();
      plot.current?.destroy();
      plot.current = undefined;
    };
  }, [chart]);
  useEffect(() => plot.current?.setData(data));
  return <div ref={place} class="plot" aria-hidden="true" />;
}

function plotOptions(chart: ChartModel, widthPx: number): uPlot.Options {
  const { muted, line, series } = palette.value;
  const axis = { stroke: muted, grid: { stroke: line, width: 1 }, ticks: { show: false } };
  return {
    width: widthPx,
    height: HEIGHT_PX,
    legend: { show: false },
    cursor: { show: false },
    scales: {
      x: { time: true, range: (_, min, max) => [Math.min(min, max - LEAST_SPAN_S), max] },
      y: { range: (_, __, max) => [0, max > 0 ? max * 1.15 : 1] },
    },
    axes: [
      {
        ...axis,
        size: X_AXIS_PX,
        space: X_TICK_PX,
        values: (_, ticks) => ticks.map((at) => timeOfDay(at * 1_000)),
      },
      {
        ...axis,
        size: axisWidthOf,
        values: (_, ticks) => ticks.map((value) => chart.format(value)),
      },
    ],
    series: [{}, ...chart.series.map((each, index) => plotSeries(each, series[index] ?? muted))],
  };
}

function axisWidthOf(_: uPlot, labels: readonly string[] | null): number {
  const longest = Math.max(0, ...(labels ?? []).map(({ length }) => length));
  return Math.max(Y_AXIS_PX.least, Y_AXIS_PX.gap + longest * Y_AXIS_PX.character);
}

function plotSeries({ name }: Series, stroke: string): uPlot.Series {
  return { label: name, stroke, width: 2, points: { show: false } };
}
