// Charts of the agent's metrics over the last hour. The view loads the agent's stored history, and updates it live
// while visible.

import { useComputed, useSignal } from "@preact/signals";
import { timeOfDay } from "../model/common/format.js";
import { chartsFor } from "../model/figures/charts.js";
import { samples, spanOf } from "../model/figures/figures.js";
import { pollFigures } from "../model/looking.js";
import { Chart } from "../parts/chart.js";
import { useWhileVisible } from "../parts/hooks/use-looking.js";
import { Empty, View } from "../parts/layout/view.js";
import { SpanChoice, type SpanMin, spanMsOf } from "../parts/span-choice.js";

export function ChartsView() {
  useWhileVisible(pollFigures);
  const spanMin = useSignal<SpanMin>(60);
  const shown = useComputed(() => spanOf(samples.value, spanMsOf(spanMin.value)));
  const times = useComputed(() => shown.value.map(({ atMs }) => atMs / 1_000));
  const [first] = shown.value;
  return (
    <View
      title="Charts"
      about={
        <>
          What this agent does and needs{first === undefined ? null : <Since atMs={first.atMs} />}.
        </>
      }
      tools={<SpanChoice label="How far back the charts go" spanMin={spanMin} />}
    >
      {first === undefined ? <Empty>Waiting for the first figures …</Empty> : null}
      <div class="charts">
        {chartsFor(shown.value).map((chart) => (
          <Chart key={chart.title} chart={chart} times={times.value} samples={shown.value} />
        ))}
      </div>
    </View>
  );
}

function Since({ atMs }: { readonly atMs: number }) {
  return (
    <>
      {", since "}
      <time dateTime={new Date(atMs).toISOString()}>{timeOfDay(atMs)}</time>
    </>
  );
}
