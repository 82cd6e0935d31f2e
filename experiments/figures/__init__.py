"""Figures: one module for each kind, with a ``plot_*`` function that takes data and an `ax`.

The kinds are scorecard, nines, ccdf, distributions, waterfall, timeline, tornado, curve, heat,
pareto, paired, convergence, differences, dns_names, load and profile; trial_dots and
failover_shares draw the sweep of one fault. These modules are shared:

    palette          the colours, each with one meaning; also used by the review page and the board
    style            the matplotlib style, and how each state is drawn
    picture          creating, saving and displaying a figure
    errors           the errors of a figure that cannot be drawn
    size, fonts      figure and font sizes; fallback fonts
    panels           splitting axes into panels
    layout_engine    the constrained layout, for a title above several panels
    labels           titles, panel headings, notes and legends
    ticks            the ticks of logarithmic axes
    text_size        measuring and wrapping text
    sample_text      what a figure says about its sample
    captions         the user's replacements for those texts
    bars             grouped horizontal bars
    densities        distributions of durations, as rows of shapes
    line_labels      the labels of lines, on the right of their panel
    panel_unit       the one unit of a panel, and its numbers
    point_names      the names of designs and of a sweep's points
    alternatives     the designs or points of a figure, and its default panels
    metrics_table    the metrics of summaries, as a data frame
    plot_options     the selection and the labels of a plot
    stored_study     reading the selected part of a study from disk
    waterfall_title  the title of a waterfall
    pareto_labels    where the labels of a Pareto plot go
    timeline_layout  the lanes of a timeline, and which of them are shown
    timeline_bars    the bars of a lane, with their labels
    timeline_marks   the log events above a lane, and where their labels go
    timeline_breaks  the bands that mark omitted time in a timeline
"""
