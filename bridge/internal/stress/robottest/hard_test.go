package robottest

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"callboard/bridge/config"
)

// hardSchedules have found faults, and are too rare for an ordinary run. Their rules and walls are still drawn.
var hardSchedules = map[string]schedule{
	"a reset precedes a stall":                       {faults: []fault{at(stepClock, 10.1, -1.4996), during(slowClients, 10.22, 15.29)}},
	"a scanner catches up by a freeze":               {faults: []fault{{kind: lagScans, from: 2, to: 15.5, size: 2.57}, during(freezeClock, 12.82, 15.41)}},
	"one of two clocks freezes":                      {clocks: clocks{base: deviceClock{isOwn: true, ahead: 30}}, faults: []fault{during(freezeClock, 8, 11)}},
	"a short step back":                              {faults: []fault{at(stepClock, 8, -0.9)}},
	"a press on a link of half the rate":             {simulated: true, faults: []fault{throttled(9.32, 19, 0.5), during(press, 11.32, 18), during(jitter, 11.75, 16.77)}},
	"a late scanner at a reset":                      {faults: []fault{lag(2.76, 4), at(stepClock, 8.05, -1.5)}},
	"a late scanner, a frozen clock":                 {faults: []fault{lag(10.37, 4), during(freezeClock, 12.5, 20.44)}},
	"a delay of the step's size":                     {scanners: 2, faults: []fault{lag(4.27, 4), at(stepClock, 5.48, -1)}},
	"a frozen scan after a step":                     {faults: []fault{during(loseScanner, 3.84, 6.53), at(stepClock, 5.24, 1000), during(freezeScans, 5.35, 10.36)}},
	"a last scan in a hidden backlog":                {faults: []fault{during(dropScans, 6.86, 12.03), during(freezeClock, 4.34, 7.24), throttled(5.11, 7.86, 0.3), at(stepClock, 5.81, -30)}},
	"a step lengthens no timeout":                    {faults: []fault{at(stepClock, 4.18, -0.39999), during(dropScans, 0.49, 4.95), lag(2.89, 4)}},
	"a backlog hides a late scanner's step":          {faults: []fault{at(stepClock, 11.81, 3), throttled(10.34, 14.79, 0.3), lag(8.76, 4)}},
	"a late scanner has not reached a step":          {faults: []fault{lag(5.22, 4), during(freezeClock, 6.38, 6.84), at(stepClock, 7.71, -1.4998)}},
	"a late scanner at part of a step":               {faults: []fault{during(disconnect, 12.32, 13.82), at(stepClock, 12.62, -1000), at(stepClock, 12.26, -0.8998), lag(7.3, 4)}},
	"a frozen clock steps a little":                  {faults: []fault{at(stepClock, 12.73, 0.3004), lag(7.69, 4), during(freezeClock, 10.68, 18.54)}},
	"a scan freezes during an outage":                {faults: []fault{during(freezeScans, 14.84, 22.62), at(stepClock, 14.29, 1000), during(disconnect, 14.03, 15.53)}},
	"a press beside a frozen scan":                   {simulated: true, pace: 0.4, faults: []fault{during(press, 18.46, 19.07), during(disconnect, 18.71, 18.76), during(freezeScans, 15.51, 21.71), during(dropOdometry, 17.12, 20.03)}},
	"a frozen scan from before a step":               {faults: []fault{during(freezeScans, 12.73, 14.4), at(stepClock, 13, -0.8998), during(loseScanner, 11.35, 13.34)}},
	"a step back on a slightly late scanner":         {faults: []fault{at(stepClock, 14.37, -0.9996), lag(9.28, 0.3)}},
	"a late scanner has no period yet":               {simulated: true, faults: []fault{lag(13.53, 4), during(freezeScans, 15.84, 17.83), during(newWorld, 15.1, 16.6)}},
	"odometry starts in a backlog":                   {simulated: true, pace: 2, faults: []fault{during(newWorld, 14.72, 15.02), lag(9.14, 1), throttled(15.17, 19.69, 0.3), during(dropOdometry, 14.49, 16.12)}},
	"a slow simulator's late scanner":                {simulated: true, pace: 0.4, faults: []fault{during(disconnect, 7.265, 7.315), lag(2.13, 4)}},
	"odometry starts before a freeze is excused":     {faults: []fault{during(restart, 8.85, 10.35), during(freezeClock, 8.07, 14.7), during(dropOdometry, 8.47, 12.8), during(stall, 11.28, 12.78)}},
	"a step hides a freeze during an outage":         {faults: []fault{during(disconnect, 6.5, 8), during(freezeScans, 7.35, 14.28), at(stepClock, 7.04, 0.9003)}},
	"a silent scanner freezes after a step":          {faults: []fault{during(dropScans, 6.5, 8), during(dropOdometry, 6.5, 9), during(freezeScans, 7.35, 14), at(stepClock, 7.04, 0.99)}},
	"a reset beside silent odometry":                 {faults: []fault{during(dropOdometry, 10.25, 16.95), at(stepClock, 11.56, -30), lag(3.84, 4)}},
	"a step forward in a backlog":                    {faults: []fault{throttled(13.78, 16.63, 0.3), at(stepClock, 14.43, 1000), during(freezeClock, 13.04, 13.95)}},
	"two steps forward in a backlog":                 {faults: []fault{throttled(7.9, 10.6, 0.3), at(stepClock, 8.07, 1000), at(stepClock, 8.61, 1000)}},
	"a late scanner at two resets":                   {faults: []fault{lag(11.9, 4), at(stepClock, 13.06, -30), at(stepClock, 13.52, -1.5)}},
	"a late scanner at opposite steps":               {faults: []fault{lag(8.27, 4), at(stepClock, 11.28, 3), at(stepClock, 11.96, -30)}},
	"a step forward on a late robot":                 {faults: []fault{lag(5, 1), {kind: lagOdometry, from: 5, to: 19, size: 1}, at(stepClock, 12, 0.9)}},
	"a leap forward on a late robot":                 {faults: []fault{lag(5, 4), {kind: lagOdometry, from: 5, to: 19, size: 4}, at(stepClock, 14, 1000)}},
	"opposite steps":                                 {scanners: 2, faults: []fault{at(stepClock, 3.75, 3), at(stepClock, 4.26, -1000)}},
	"a late scanner ends an episode":                 {scanners: 2, faults: []fault{lag(2, 4)}},
	"a scanner stops flickering":                     {faults: []fault{during(spoilScans, 8.06, 8.85), during(spoilScans, 9.04, 9.22), during(spoilScans, 9.4, 14.77)}},
	"odometry returns to a late scan":                {faults: []fault{lag(9.16, 1), during(dropOdometry, 12.54, 15.02), during(dropOdometry, 16.04, 23.47)}},
	"a late robot reconnects":                        {faults: []fault{lag(5, 4), {kind: lagOdometry, from: 5, to: 19, size: 4}, during(disconnect, 14, 14.3)}},
	"a reconnect without a scanner":                  {scanners: 2, faults: []fault{during(loseScanner, 10, duration), during(disconnect, 11, 11.3)}},
	"three quick presses":                            {faults: []fault{during(press, 9.39, 10.08), during(press, 10.13, 10.37), during(press, 10.59, 10.75), at(stepClock, 8.48, 0.9)}},
	"a backlog evens out three presses":              {faults: []fault{throttled(15.97, 18.8, 0.3), during(press, 14.17, 14.41), during(press, 15.1, 15.68), during(press, 16.12, 16.39)}},
	"a silent scanner returns a step late":           {faults: []fault{lag(8.75, 3), at(stepClock, 11.75, 3), during(dropScans, 8.68, 15.65)}},
	"a simulation restarts beside a silent scanner":  {simulated: true, faults: []fault{at(stepClock, 14.28, -2), during(dropScans, 13.08, 19.28)}},
	"a simulation restarts beside a late scanner":    {simulated: true, faults: []fault{at(stepClock, 13.08, -5), lag(6.08, 4)}},
	"a reset during a press":                         {faults: []fault{during(press, 9, 16), at(stepClock, 9.1, -1000)}},
	"a press after a short step back":                {faults: []fault{at(stepClock, 9, -1), during(press, 9.05, 16), at(stepClock, 10.15, -0.9)}},
	"a press outlasts a frozen clock":                {faults: []fault{during(press, 6.07, 13.19), during(freezeClock, 6.17, 7.95)}},
	"a scanner returns during a step":                {faults: []fault{during(dropScans, 10.39, 13.34), during(freezeClock, 12.63, 13.41), at(stepClock, 13.13, -0.9995)}},
	"a slowly growing backlog":                       {faults: []fault{throttled(7.67, 16, 0.8)}},
	"odometry starts on a frozen clock":              {faults: []fault{during(restart, 8.85, 10.35), during(freezeClock, 9.22, 15.99), during(dropOdometry, 8.47, 12.9), during(disconnect, 11.77, 12.07)}},
	"a step back on a late robot":                    {faults: []fault{lag(8.87, 4), {kind: lagOdometry, from: 7.91, to: 21.91, size: 4}, at(stepClock, 13.32, -1000)}},
	"a short step back on a late robot":              {faults: []fault{lag(5, 1.5), {kind: lagOdometry, from: 5, to: 19, size: 1.5}, at(stepClock, 12, -0.95)}},
	"a step of the backlog's size":                   {faults: []fault{throttled(14.75, 20.08, 0.5), at(stepClock, 16.5, 1.8)}},
	"a lag ends during an outage and a step":         {faults: []fault{{kind: lagScans, from: 12.06, to: 16.06, size: 1}, at(stepClock, 16.29, 0.9), during(disconnect, 15.84, 17.34)}},
	"a start just before a backlog":                  {simulated: true, pace: 2, faults: []fault{during(restart, 15.64, 15.69), throttled(15.98, 23.9, 0.5)}},
	"two steps during a silence":                     {faults: []fault{at(stepClock, 8.11, -0.9996), at(stepClock, 9.16, 3), during(dropScans, 8.3, 9.15)}},
	"a late scanner, a step and a freeze":            {faults: []fault{lag(2.32, 4), at(stepClock, 5.09, -0.9999), throttled(6.92, 7.68, 0.3), during(freezeClock, 5.44, 11.97)}},
	"a freeze lengthens no timeout":                  {faults: []fault{during(freezeClock, 5.61, 8.39), throttled(4.82, 12.51, 0.8), during(dropScans, 9.08, 9.81)}},
	"a frozen scan is no pause":                      {simulated: true, faults: []fault{during(disconnect, 18.21, 19.71), during(freezeScans, 17.73, 19.87), during(dropOdometry, 18.21, 25.28)}},
	"a fast simulator gains during an outage":        {simulated: true, pace: 2, faults: []fault{during(stall, 13.36, 18.27), during(disconnect, 16.01, 16.06), lag(10.76, 4)}},
	"odometry starts beside a frozen scan":           {simulated: true, faults: []fault{during(dropOdometry, 15.63, 17.4), during(freezeScans, 16.25, 22.1), during(newWorld, 15.51, 15.56)}},
	"odometry starts beside a late scan":             {simulated: true, faults: []fault{lag(5.09, 4), during(newWorld, 10.34, 10.39), during(dropOdometry, 10.33, 15.46)}},
	"a step just after a reconnect":                  {faults: []fault{during(disconnect, 6.04, 7.535), at(stepClock, 7.545, -0.8996)}},
	"a stale scan starts an episode":                 {faults: []fault{during(dropScans, 3.89, 10.89), during(freezeScans, 4.33, 12.89)}},
	"a leap that no reply shows first":               {faults: []fault{lag(7, 4), {kind: lagOdometry, from: 7, to: 21, size: 4}, at(stepClock, 14, 1000), during(slowClients, 13.5, 18.5)}},
	"a restart on a congested link":                  {faults: []fault{throttled(2, 24, 0.8), during(restart, 12, 12.3)}},
	"odometry ends before it is known":               {faults: []fault{during(dropOdometry, 0.35, 6)}},
	"busy clients at a reload":                       {faults: []fault{at(reload, 8.12, 0), during(slowClients, 8.12, 11.09)}},
	"a start before a slow first reply":              {simulated: true, pace: 2, faults: []fault{throttled(16.82, 22.1, 0.5), during(newWorld, 16.28, 17.78)}},
	"a start on a congested link":                    {simulated: true, pace: 2, faults: []fault{throttled(11.31, 16.68, 0.3), during(newWorld, 11.09, 12.59)}},
	"a fast simulator seems to catch up":             {simulated: true, pace: 2, faults: []fault{during(stall, 15.76, 17.86), throttled(16.52, 21.02, 0.3)}},
	"a pause ends during a stall":                    {simulated: true, faults: []fault{during(pause, 5.52, 8.14), during(stall, 7.89, 10.5)}},
	"a pause ends on a congested link":               {simulated: true, faults: []fault{during(pause, 11.81, 16.14), throttled(14.11, 19.87, 0.3)}},
	"a pause ends while clients are busy":            {simulated: true, faults: []fault{during(pause, 3.51, 10.63), during(slowClients, 7.9, 13.82)}},
	"a pause ends on a link that began slow":         {simulated: true, faults: []fault{during(disconnect, 13.12, 13.17), throttled(11.25, 16.38, 0.8), during(pause, 10.17, 15.53)}},
	"a pause ends on a link that began very slow":    {simulated: true, faults: []fault{during(disconnect, 11.5, 11.55), throttled(10, 21, 0.7), during(pause, 8, 16)}},
	"a fast simulator's backlog":                     {simulated: true, pace: 2, faults: []fault{throttled(13.26, 21.13, 0.8)}},
	"a fast simulator's late scanner":                {simulated: true, pace: 2, scanners: 2, faults: []fault{lag(6.68, 4), during(disconnect, 10.72, 11.02)}},
	"a robot falls behind as a whole":                {faults: []fault{lag(5, 4), {kind: lagOdometry, from: 5, to: 19, size: 4}}},
	"a clock freezes after a step":                   {scanners: 2, faults: []fault{lag(8.12, 4), during(freezeClock, 14, 21.51), at(stepClock, 12, -0.9998), during(slowClients, 13.08, 15.22)}},
	"a late scanner passes silent odometry":          {simulated: true, faults: []fault{lag(5, 4), during(dropOdometry, 9, 18)}},
	"a frozen scan is all that arrives":              {simulated: true, faults: []fault{during(freezeScans, 15.13, 22), during(dropOdometry, 15.12, 20.55)}},
	"a lone scan thaws in a backlog":                 {faults: []fault{during(freezeScans, 11.11, 13.37), during(dropOdometry, 9.47, 13.53), throttled(8.69, 12.93, 0.3)}},
	"a new world falls silent":                       {simulated: true, faults: []fault{during(newWorld, 7.64, 7.69), during(dropScans, 7.6, 14.61), during(dropOdometry, 9.28, 16.55)}},
	"a scanner freezes after another clock's step":   {clocks: clocks{scanner: deviceClock{isOwn: true, ahead: -0.7}}, faults: []fault{at(stepClock, 7.71, 3), during(freezeScans, 8.41, 13.5), throttled(11.2, 13.84, 0.8)}},
	"a frozen scan hides a step back":                {clocks: clocks{base: deviceClock{isOwn: true, ahead: -2}}, faults: []fault{during(freezeScans, 12.35, 19.41), at(stepClock, 13.38, -0.8998)}},
	"a stall precedes a pause's last step":           {simulated: true, faults: []fault{during(pause, 12.14, 14.935), during(stall, 14.98, 16.78)}},
	"an outage hides a step back":                    {faults: []fault{during(disconnect, 11.46, 12.96), at(stepClock, 11.69, -0.9999)}},
	"a scanner outlasts another clock's step":        {clocks: clocks{scanner: deviceClock{isOwn: true, ahead: 0.03}}, faults: []fault{at(stepClock, 7.71, 3), during(freezeScans, 8.41, 13.5), throttled(11.2, 13.84, 0.8)}},
	"a delay grows past another clock's step":        {clocks: clocks{scanner: deviceClock{isOwn: true, ahead: 4000}}, scanners: 2, faults: []fault{lag(14.48, 4), at(stepClock, 15.4, -1.4999)}},
	"a stall follows a step forward":                 {faults: []fault{lag(3, 2.4), at(stepClock, 12.28, 30), during(stall, 12.33, 17.12)}},
	"a stall covers a step forward":                  {faults: []fault{lag(6, 2.4), at(stepClock, 12.48, 30), during(stall, 12.33, 17.12)}},
	"a step forward while all inputs are silent":     {faults: []fault{during(dropOdometry, 9, 20), during(dropScans, 9, 15), lag(10, 2), at(stepClock, 10.5, 3)}},
	"a scanner drops out after meeting a freeze":     {clocks: ownScanner(0.03), faults: []fault{lag(4, 2), during(freezeClock, 6, 9), during(dropScans, 11, 13)}},
	"a late scanner passes another clock's freeze":   {clocks: ownScanner(-0.03), faults: []fault{lag(14.18, 4), during(freezeClock, 17.33, 23.36)}},
	"a late scanner outlasts a frozen clock":         {clocks: ownScanner(30), faults: []fault{lag(5, 2), during(freezeClock, 9.5, 14.3)}},
	"a scanner recovers at another clock's step":     {clocks: ownScanner(-0.7), faults: []fault{{kind: lagScans, from: 10.14, to: 14.14, size: 1}, at(stepClock, 14.37, 1000), during(dropScans, 13.13, 18.43)}},
	"another clock steps in a stall":                 {clocks: ownScanner(2), faults: []fault{during(stall, 11.96, 18.69), at(stepClock, 12.01, 3)}},
	"a clock freezes in a backlog":                   {faults: []fault{throttled(10.21, 13.04, 0.3), during(freezeClock, 11.83, 14.33)}},
	"a scanner returns after a hidden freeze":        {faults: []fault{during(dropScans, 7.12, 12.76), during(freezeClock, 4.37, 7.68), throttled(5.39, 8.59, 0.3), at(stepClock, 5.39, -30)}},
	"a scanner returns frozen after two freezes":     {clocks: ownScanner(4000), faults: []fault{during(freezeClock, 5.98, 8.01), during(dropScans, 8.24, 13.03), during(freezeClock, 8.9, 9.16), during(freezeScans, 10.99, 15.44)}},
	"a scan freezes just after a step back":          {clocks: clocks{base: deviceClock{isOwn: true, ahead: -0.7}}, faults: []fault{at(stepClock, 7.43, -0.9998), during(freezeScans, 7.57, 14.71)}},
	"a frozen scanner returns after a freeze":        {clocks: ownScanner(4000), faults: []fault{during(freezeClock, 5.88, 7.46), during(dropScans, 8.66, 13.14), during(freezeClock, 9.13, 9.39), during(freezeScans, 10.55, 15.28)}},
	"a lag ends while another clock is frozen":       {clocks: ownScanner(-30), scanners: 2, faults: []fault{{kind: lagScans, from: 7.82, to: 11.82, size: 1}, during(freezeClock, 11.09, 16.04), at(stepClock, 12.68, 1000)}},
	"two outages follow the first scans":             {faults: []fault{during(dropOdometry, 0.42, 1.29), during(dropScans, 0.5, 6.57), lag(2.8, 4), during(freezeScans, 6.08, 13.93)}},
	"a reply has the stamp of a press":               {clocks: ownScanner(2), faults: []fault{{kind: lagOdometry, from: 5.62, to: 19.62, size: 4}, during(press, 12.4, 15.35), lag(7.39, 4)}},
	"another clock steps forward and back":           {clocks: ownScanner(30), faults: []fault{lag(3, 1.5), at(stepClock, 8, 1.5), at(stepClock, 11, -1.5)}},
	"an outage follows another clock's step":         {clocks: ownScanner(30), scanners: 2, faults: []fault{at(stepClock, 10.14, 3), during(stall, 10.76, 15.69), during(dropScans, 11.52, 18.45)}},
	"sensors stop a step apart":                      {simulated: true, pace: 0.4, faults: []fault{during(stall, 14.28, 17.01), during(dropScans, 16.355, 18.23), during(dropOdometry, 16.61, 19.2)}},
	"a scanner falls behind during a freeze":         {clocks: ownScanner(0.03), faults: []fault{lag(6.1, 4), during(freezeClock, 6, 9)}},
	"a backlog ends with its connection":             {faults: []fault{throttled(7.86, 10.02, 0.3), during(disconnect, 9.93, 10.23)}},
	"a scan repeats at another clock's freeze":       {clocks: ownScanner(2), faults: []fault{lag(5, 4), during(freezeClock, 13, 17), during(freezeScans, 16.65, 16.95)}},
	"a scan repeats at a near clock's freeze":        {clocks: ownScanner(0.03), faults: []fault{lag(5, 4), during(freezeClock, 13, 17), during(freezeScans, 16.65, 16.95)}},
	"a slower clock's scan repeats at a freeze":      {clocks: ownScanner(-0.7), faults: []fault{lag(5, 4), during(freezeClock, 13, 17), during(freezeScans, 16.65, 16.95)}},
	"a scan repeats at a distant clock's freeze":     {clocks: ownScanner(30), faults: []fault{lag(5, 4), during(freezeClock, 13, 17), during(freezeScans, 16.65, 16.95)}},
	"scans are dropped at a near clock's freeze":     {clocks: ownScanner(0.03), faults: []fault{lag(5, 4), during(freezeClock, 13, 17), during(dropScans, 16.5, 17.5)}},
	"another clock steps and then freezes":           {clocks: ownScanner(-2), faults: []fault{lag(5.67, 4), at(stepClock, 9.42, 1000), during(freezeClock, 12.23, 18.43)}},
	"a stall hides another clock's freeze":           {clocks: ownScanner(-30), faults: []fault{lag(9.48, 4), during(freezeClock, 12.07, 18.06), during(stall, 11.69, 17.91)}},
	"a stall hides a near clock's freeze":            {clocks: ownScanner(0.03), faults: []fault{lag(6.06, 4), during(freezeClock, 8.49, 15.41), during(stall, 8.3, 19.13)}},
	"a backlog ends in a near clock's freeze":        {clocks: ownScanner(-0.03), scanners: 2, faults: []fault{lag(11.18, 4), during(freezeClock, 15.28, 22.67), throttled(15.49, 20.11, 0.3)}},
	"an outage hides a recovery by the freeze":       {scanners: 2, faults: []fault{{kind: lagScans, from: 5.79, to: 9.79, size: 4}, during(freezeClock, 7.76, 9.91), during(disconnect, 9.76, 9.81)}},
	"a scanner misses a step back and a freeze":      {faults: []fault{during(freezeClock, 11.81, 12.67), during(freezeScans, 11.14, 13.65), at(stepClock, 11.99, -1.4997)}},
	"a frozen clock steps back a little":             {faults: []fault{during(freezeClock, 11.55, 16.96), during(loseScanner, 11.67, 18.07), at(stepClock, 11.62, -0.8997)}},
	"a broker starts on a frozen clock and scan":     {faults: []fault{during(freezeClock, 13.35, 19.46), during(freezeScans, 12.24, 19.51), during(restart, 14.87, 14.92)}},
	"a silence spans another clock's two faults":     {clocks: ownScanner(0.7), scanners: 2, faults: []fault{during(freezeClock, 9.98, 10.73), during(loseScanner, 8.6, 11.95), at(stepClock, 11.19, 0.9004)}},
	"a silent scanner returns late by a freeze":      {clocks: ownScanner(-2), faults: []fault{during(freezeClock, 9.94, 11.94), during(loseScanner, 8.52, 13.31), lag(7.03, 0.3), at(stepClock, 10.28, -999.9997)}},
	"a long outage hides a freeze":                   {scanners: 2, faults: []fault{during(freezeClock, 10.87, 18.76), during(stall, 9.75, 20.21), during(disconnect, 11.48, 11.78)}},
	"a late scanner passes a freeze that has ended":  {clocks: ownScanner(-0.7), faults: []fault{lag(2.63, 1), during(freezeClock, 4.93, 5.61), during(stall, 6.35, 7.26)}},
	"a slightly late scanner passes a freeze":        {clocks: driftingScanner(0.03, 2e-4), faults: []fault{lag(5.12, 1), during(freezeClock, 6.565, 11.94), during(press, 7.225, 9.03), during(dropScans, 9.28, 11.02)}},
	"a slower clock passes silent odometry":          {clocks: driftingScanner(-0.7, -2e-4), faults: []fault{during(dropOdometry, 0.25, 5.17)}},
	"a scanner recovers after another clock's step":  {clocks: ownScanner(-2), faults: []fault{{kind: lagScans, from: 7.58, to: 11.58, size: 4}, at(stepClock, 10.51, 0.9), during(freezeScans, 11.48, 11.78)}},
	"an outage hides a step back of one clock":       {clocks: ownScanner(-0.03), scanners: 2, faults: []fault{during(disconnect, 12.97, 14.47), at(stepClock, 13.47, -0.9995)}},
	"a stall prolongs an outage over a step back":    {faults: []fault{during(stall, 9.2, 13.86), during(disconnect, 10.16, 10.21), at(stepClock, 11.45, -0.8995)}},
	"odometry recovers in an outage with a step":     {clocks: ownScanner(2), scanners: 2, faults: []fault{{kind: lagOdometry, from: 10.15, to: 14.15, size: 4}, during(disconnect, 13.3, 14.8), at(stepClock, 14.33, 1000)}},
	"a late scanner meets a frozen clock's time":     {clocks: driftingScanner(-0.7, 2e-4), scanners: 2, faults: []fault{lag(8.525, 4), during(freezeClock, 9.515, 12.355), {kind: lagOdometry, from: 6.885, to: 20.885, size: 4}}},
	"a frozen scan hides another clock's freeze":     {clocks: ownScanner(-2), scanners: 2, faults: []fault{lag(6.88, 4), during(freezeClock, 12.26, 16.72), during(freezeScans, 12.05, 17.32)}},
	"a scanner returns just before a freeze ends":    {scanners: 2, faults: []fault{during(loseScanner, 11.52, 13.52), during(dropOdometry, 13.61, 13.78), during(freezeClock, 12.795, 13.675)}},
	"a frozen scan follows an outage over a reset":   {scanners: 2, faults: []fault{during(disconnect, 13.7, 15.2), at(stepClock, 13.8, -1.4997), during(freezeScans, 14.99, 22.51)}},
	"a lag ends late in an outage with a step":       {faults: []fault{{kind: lagScans, from: 4.41, to: 8.41, size: 1}, during(disconnect, 7.64, 9.14), at(stepClock, 8.66, 1000)}},
	"a dropout ends just after another clock's step": {clocks: ownScanner(-0.03), scanners: 2, faults: []fault{during(dropScans, 6.33, 7.24), at(stepClock, 7.13, 0.9002)}},
	"a dropout follows another clock's step":         {clocks: ownScanner(-0.03), scanners: 2, faults: []fault{at(stepClock, 7.13, 0.9002), during(dropScans, 7.503, 8.38)}},
	"a dropout and a backlog hide a step":            {clocks: ownScanner(0.03), scanners: 2, faults: []fault{throttled(9.4, 11.05, 0.5), at(stepClock, 10.02, 0.9), during(dropScans, 10.07, 13.41)}},
	"a dropout follows a step in a stall":            {clocks: ownScanner(0.03), scanners: 2, faults: []fault{at(stepClock, 10.06, 3), during(stall, 10.11, 12.43), during(dropScans, 10.9, 11.55)}},
	"a frozen scan ends in a backlog after a freeze": {clocks: ownScanner(0.03), faults: []fault{during(freezeScans, 8.96, 10.96), during(freezeClock, 9.32, 10.21), throttled(10.46, 18.21, 0.3)}},
	"a delay matches another clock's step back":      {clocks: ownScanner(0.7), scanners: 2, faults: []fault{lag(8.24, 1), at(stepClock, 9.78, -1), during(freezeClock, 12.06, 17.56), during(loseScanner, 12.32, 17.33)}},
	"a late scanner is silent at another's step":     {clocks: ownScanner(30), scanners: 2, faults: []fault{lag(7.753, 1), at(stepClock, 10.743, -0.9999), during(dropScans, 11.703, 16.653), during(jitter, 12.453, 17.383)}},
	"a frozen clock steps back twice":                {faults: []fault{lag(11.2, 4), during(freezeClock, 12.98, 20.28), at(stepClock, 13.24, -0.8999), at(stepClock, 16.63, -0.9996)}},
	"a late scanner returns with a frozen stamp":     {faults: []fault{during(freezeClock, 4.052, 6.98), during(dropScans, 0.35, 7.07), at(stepClock, 4.33, -0.9999), lag(2.31, 4)}},
}

func ownScanner(ahead float64) clocks { return driftingScanner(ahead, 0) }

func driftingScanner(ahead, drift float64) clocks {
	return clocks{scanner: deviceClock{isOwn: true, ahead: ahead, drift: drift}}
}

func at(k faultKind, time, size float64) fault {
	return fault{kind: k, from: time, to: time, size: size}
}

func during(k faultKind, from, to float64) fault { return fault{kind: k, from: from, to: to} }

func lag(from, size float64) fault {
	return fault{kind: lagScans, from: from, to: from + 14, size: size}
}

func throttled(from, to, share float64) fault {
	return fault{kind: throttle, from: from, to: to, size: share}
}

// withWait gives the obstacle rule a for, and keeps the drawn walls.
func withWait(s *schedule) *schedule {
	s.rules[0][obstacleRule].When = fmt.Sprint("laser.min < ", reach)
	s.rules[0][obstacleRule].For = 0.2
	s.rules[0][obstacleRule].Limit = &config.Limit{Forward: new(0.0)}
	return s
}

// TestWaitBesideASlowerClock: the rear scanner's reading ends the wait of the front one, whose clock is behind.
func TestWaitBesideASlowerClock(t *testing.T) {
	for name, faults := range map[string][]fault{"on time": nil, "slightly late": {lag(10.51, 0.3)}, "stale": {lag(8.02, 4)}} {
		for _, drift := range []float64{0, -2e-4} {
			for seed := range uint64(5) {
				s := withWait(draw(kinds[0], seed))
				s.scanners = 2
				s.clocks = driftingScanner(-0.7, drift)
				s.faults = faults
				if _, err := run(s, nil); err != nil {
					t.Errorf("%s, drift %g, seed %d: %v", name, drift, seed, err)
				}
			}
		}
	}
}

// TestHardSeeds repeats whole drawn schedules that have failed.
func TestHardSeeds(t *testing.T) {
	for _, hard := range []struct {
		kind      string
		seed      uint64
		situation string
	}{
		{"Aimed", 576232427183, "a stamp that is ahead of the clock was not taken after it arrived"},
		{"Clocks", 885189122457, "a step forward is a gap in a subscriber's window, which ends only by advancing stamps"},
		{"Buttons", 885189123878, "a step forward is a gap in a subscriber's window, which ends only by advancing stamps"},
		{"Clocks", 1861790476450, "a frozen clock steps forward, and a late scan with that stamp arrives just when it would be due"},
		{"OwnClocks", 1861790476711, "after a restart, the other devices reach the stamp of a frozen scanner whose clock is ahead"},
	} {
		i := slices.IndexFunc(kinds, func(k kind) bool { return k.name == hard.kind })
		if _, err := run(draw(kinds[i], hard.seed), nil); err != nil {
			t.Errorf("%s, seed %d (%s): %v", hard.kind, hard.seed, hard.situation, err)
		}
	}
}

func TestHardSchedules(t *testing.T) {
	for name, hard := range hardSchedules {
		for seed := range uint64(5) {
			s := draw(kinds[0], seed)
			s.robots = 1
			s.simulated = hard.simulated
			s.pace = cmp.Or(hard.pace, 1)
			s.scanners = max(1, hard.scanners)
			s.clocks = hard.clocks
			s.faults = hard.faults
			if _, err := run(s, nil); err != nil {
				t.Errorf("%s, seed %d: %v", name, seed, err)
			}
		}
	}
}
