// SPDX-License-Identifier: Apache-2.0
import { render } from "preact";
import "uplot/dist/uPlot.min.css";

render(<a href="/openapi.json">OpenAPI</a>, document.body);
