"""The rules for moving Capsule's replications to Copyhold: conversion, permissions and the hand-over."""
