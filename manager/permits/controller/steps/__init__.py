"""The steps of a permit's reconcile, by the stage of its life: request, approval, activation, end and retention.

Each step takes the run, the action that is due and the time. It returns True if another step may be due immediately.
"""
