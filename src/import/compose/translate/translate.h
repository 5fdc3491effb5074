/* SPDX-License-Identifier: MIT */
/*
 * Translates Compose projects into the YAML tree of a topology. The nodes of that tree keep the locations of
 * the Compose file, so the errors of planning point there. A Compose file is first read as a topology that
 * has only the key `compose`, so that both ways to name a project share all further steps. Every Compose
 * feature is thus a topology key, and planning has a single input.
 */
#pragma once

#include "topo/load/load.h"

/* Recognize a Compose file; a callback for gn_load_options.translate. */
gn_translator gn_compose_translate;

/* Replace the key `compose` by the project's services; a callback for gn_load_options.expand_compose. */
gn_compose_expander gn_compose_expand;

/* Return the model of the project that the topology @tree names, as JSON text that the caller frees, or NULL
 * after reporting an error. */
char *gn_compose_model_text(struct gn_yaml_reader *r, const struct gn_yaml *tree,
			    const struct gn_compose_choice *c);
